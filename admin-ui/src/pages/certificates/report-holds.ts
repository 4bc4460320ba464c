/** Reports which queued messages were put on hold because they are encrypted to a revoked or distrusted key. */

import i18next from 'i18next';
import type { api } from '#ui/api/client.ts';
import { toast } from '#ui/components/toast.tsx';

export type KeyHolds = Awaited<ReturnType<typeof api.certificates.revoke.mutate>>;

export function reportMessagesOnHold(holds: KeyHolds, name: string): void {
  if (!holds) return;
  const { t } = i18next;
  const { onHold, failed, unread, silent: unreachable } = holds;
  const sentences = [
    onHold.length > 0 && t('keyHolds.onHold', { count: onHold.length }),
    failed.length > 0 && t('keyHolds.failed', { count: failed.length }),
    unread > 0 && t('keyHolds.unread', { count: unread }),
    unreachable.length > 0 && t('keyHolds.silent', { names: unreachable.join(', ') }),
  ].filter(Boolean);
  if (sentences.length > 0) toast(`${name}: ${sentences.join(' ')}`, 'warn');
}
