/** Labels a captured message with its protection or, if the gateway generated it, its purpose. */
import type { TFunction } from 'i18next';
import { useTranslation } from 'react-i18next';
import type { MailboxRow } from '#ui/api/types.ts';
import { StatusBadge, type Tone } from '#ui/components/text.tsx';

const PROTECTION_TONES: Record<MailboxRow['protection'], Tone> = {
  'smime-encrypted': 'good',
  'openpgp-encrypted': 'good',
  'pdf-encrypted': 'good',
  'smime-signed': 'calm',
  'openpgp-signed': 'calm',
  opened: 'calm',
  'written-online': 'calm',
  clear: 'none',
};

export const messageLabel = ({ kind, protection }: MailboxRow, t: TFunction): string =>
  kind === 'message' ? t(`leftAs.${protection}`) : t(`mailbox.kind.${kind}`);

export function MessageBadge({ row }: { row: MailboxRow }) {
  const { t } = useTranslation();
  const tone = row.kind === 'message' ? PROTECTION_TONES[row.protection] : 'none';
  return <StatusBadge tone={tone}>{messageLabel(row, t)}</StatusBadge>;
}
