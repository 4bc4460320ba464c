/** The status of a message or of one recipient, as the server determined it. Only a delivered message is green. */
import { useTranslation } from 'react-i18next';
import type { MessageRow } from '../../api/types.ts';
import { StatusBadge, type Tone } from '../../components/text.tsx';

const TONES: Readonly<Record<MessageRow['status'], Tone>> = {
  processing: 'calm',
  queued: 'calm',
  deferred: 'warn',
  'on-hold': 'warn',
  quarantined: 'warn',
  bounced: 'bad',
  deleted: 'none',
  recalled: 'none',
  'partly-delivered': 'none',
  delivered: 'good',
};

export function MessageStatusBadge({ status }: Pick<MessageRow, 'status'>) {
  const { t } = useTranslation();
  return <StatusBadge tone={TONES[status]}>{t(`messageStatus.${status}`)}</StatusBadge>;
}
