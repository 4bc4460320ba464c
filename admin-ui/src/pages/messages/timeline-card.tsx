/** The course of a message: its events in order with the time between them, and its progress through the pipeline. */

import { useTranslation } from 'react-i18next';
import type { MessageTrace } from '../../api/types.ts';
import { formatDateTime, formatDuration } from '../../components/format.tsx';
import { Surface } from '../../components/layout.tsx';
import { Caption, LongText, MonoText, RowTitle, StatusBadge, type Tone } from '../../components/text.tsx';
import { describeManualAction } from './message-row.tsx';

type TimelineEntry = MessageTrace['timeline'][number];

const TONES: Readonly<Partial<Record<TimelineEntry['what'], Tone>>> = {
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
        {mail.timeline.map((entry, index) => (
          // biome-ignore lint/suspicious/noArrayIndexKey: entries are only ever appended.
          <TimelineItem key={index} moment={entry} />
        ))}
      </ol>
    </Surface>
  );
}

function TimelineItem({ moment: entry }: { moment: TimelineEntry }) {
  const { t } = useTranslation();
  const { what, atMs, afterMs, recipients, host, answer: reply, by } = entry;
  const label = t(`moment.${what}`);
  const title = by === '' ? label : describeManualAction(label, entry, t);
  const detail = [host, t(`failure.${reply}`, reply)].filter((text) => text !== '').join(' · ');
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

type StepState = 'done' | 'now' | 'stopped' | 'open';

interface Step {
  readonly name: string;
  readonly state: StepState;
  readonly duration: string;
}

function stepsOf(mail: MessageTrace): Step[] {
  const steps: Step[] = [{ name: 'receive', state: 'done', duration: '' }];
  if (mail.decision === null) return [...steps, { name: 'line', state: 'now', duration: '' }];
  for (const { stage, us } of mail.decision.stages) {
    steps.push({ name: stage, state: 'done', duration: formatDuration(us) });
  }
  const copies = mail.decision.recipients.flatMap((recipient) => recipient.copies);
  if (mail.state === 'held') steps.push({ name: 'hold', state: 'stopped', duration: '' });
  else if (mail.state === 'returned' && copies.length === 0)
    steps.push({ name: 'back', state: 'stopped', duration: '' });
  else if (copies.length > 0) {
    const state = mail.state === 'sent' ? 'done' : mail.state === 'returned' ? 'stopped' : 'now';
    steps.push({ name: 'deliver', state, duration: '' });
  }
  return steps;
}

/** A message's progress through the pipeline, with the duration of each stage. */
export function StageProgress({ mail }: { mail: MessageTrace }) {
  const { t } = useTranslation();
  return (
    <Surface title={t('mail.line')}>
      <ol className="sg-stages">
        {stepsOf(mail).map((step) => (
          <li key={step.name} data-state={step.state}>
            <RowTitle>{t(`stage.${step.name}.name`, step.name)}</RowTitle>
            <Caption>{t(`stage.${step.name}.does`, '')}</Caption>
            <Caption style={{ fontVariantNumeric: 'tabular-nums' }}>
              {step.duration === '' ? t(`stepState.${step.state}`) : step.duration}
            </Caption>
          </li>
        ))}
      </ol>
    </Surface>
  );
}
