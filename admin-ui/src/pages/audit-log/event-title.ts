import type { TFunction } from 'i18next';
import type { AuditRow } from '../../api/types.ts';

/** The name of an event in the audit log. */
export function eventTitle(t: TFunction, { kind, payload }: AuditRow): string {
  // Without a rule to skip, the message is only processed again, and may well return to quarantine.
  if (kind === 'HeldMailReleased' && /"pastRule":\s*null/.test(payload)) return t('held.reprocessed');
  return t(`event.${kind}`, kind);
}
