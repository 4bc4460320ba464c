/** A message's progress through the pipeline, with the duration of each stage. */
import { useTranslation } from 'react-i18next';
import type { MessageTrace } from '../../api/types.ts';
import { formatDuration } from '../../components/format.tsx';
import { Surface } from '../../components/layout.tsx';
import { Caption, RowTitle } from '../../components/text.tsx';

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
