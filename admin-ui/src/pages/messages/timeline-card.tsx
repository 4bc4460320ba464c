/** The events of a message in order, with the time between them. */

import { useTranslation } from 'react-i18next';
import type { MessageTrace } from '../../api/types.ts';
import { formatDateTime, formatDuration } from '../../components/format.tsx';
import { Surface } from '../../components/layout.tsx';
import { Caption, LongText, MonoText, StatusBadge, type Tone } from '../../components/text.tsx';
import { describeManualAction } from './message-row.tsx';

type Moment = MessageTrace['timeline'][number];

const TONES: Readonly<Partial<Record<Moment['what'], Tone>>> = {
  hold: 'warn',
  'back-to-sender': 'bad',
  'attempt-delivered': 'good',
  'attempt-deferred': 'warn',
  'attempt-failed': 'bad',
  'attempt-stopped': 'warn',
};

export function TimelineCard({ mail }: { mail: MessageTrace }) {
  const { t } = useTranslation();
  return (
    <Surface title={t('timeline.title')}>
      <ol className="sg-timeline">
        {mail.timeline.map((moment, index) => (
          // biome-ignore lint/suspicious/noArrayIndexKey: entries are only ever appended.
          <TimelineItem key={index} moment={moment} />
        ))}
      </ol>
    </Surface>
  );
}

function TimelineItem({ moment }: { moment: Moment }) {
  const { t } = useTranslation();
  const { what, atMs, afterMs, recipients, host, answer, by } = moment;
  const label = t(`moment.${what}`);
  const title = by === '' ? label : describeManualAction(label, moment, t);
  const detail = [host, t(`failure.${answer}`, answer)].filter((text) => text !== '').join(' · ');
  return (
    <li>
      <StatusBadge tone={TONES[what] ?? 'calm'}>{title}</StatusBadge>
      <Caption>
        {formatDateTime(atMs)}
        {afterMs > 0 && ` · ${t('timeline.after', { time: formatDuration(afterMs * 1000) })}`}
      </Caption>
      {what !== 'received' && <LongText>{recipients.join(', ')}</LongText>}
      {detail !== '' && <MonoText>{detail}</MonoText>}
    </li>
  );
}
