/** The plan and the progress of a cluster operation. */

import { List, Timeline } from '@mantine/core';
import { IconCheck } from '@tabler/icons-react';
import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { trpc } from '#ui/api/query-client.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { BodyText, Hint, LongText } from '#ui/components/text.tsx';

export function StepList({ steps }: { steps: readonly string[] }) {
  return (
    <List size="sm" spacing={4} withPadding className="sg-long">
      {steps.map((step) => (
        <List.Item key={step}>{step}</List.Item>
      ))}
    </List>
  );
}

interface StepTimelineProps {
  readonly steps: readonly string[];
  readonly active: number;
  /** Accessible name of the tick. Omit it if the detail already says that a step is done. */
  readonly doneLabel?: string;
  getDetail(index: number): string | null;
}

export function StepTimeline({ steps, active, doneLabel, getDetail }: StepTimelineProps) {
  const tick = <IconCheck size={14} aria-label={doneLabel} aria-hidden={!doneLabel || undefined} />;
  return (
    <Timeline active={active} bulletSize={24} lineWidth={2} role="list">
      {steps.map((step, index) => (
        <Timeline.Item
          key={step}
          role="listitem"
          aria-current={index === active ? 'step' : undefined}
          bullet={index < active ? tick : index + 1}
        >
          <LongText fw={index === active ? 600 : 400}>{step}</LongText>
          {getDetail(index) !== null && (
            <Hint long aria-live="polite">
              {getDetail(index)}
            </Hint>
          )}
        </Timeline.Item>
      ))}
    </Timeline>
  );
}

const REFRESH_MS = 2_000;

/** The progress of draining a gateway, in one sentence. Renders nothing until the gateway reports it. */
export function DrainProgress({ node }: { node: string }) {
  const { t } = useTranslation();
  const can = useCan();
  const { data } = useQuery(
    trpc.cluster.draining.queryOptions(
      { member: node },
      { refetchInterval: REFRESH_MS, enabled: can('cluster.draining') },
    ),
  );
  if (!data) return null;
  const { left: remaining, handedOver, waitsFor } = data;
  const progress = t('cluster.drain.left', { count: remaining, handedOver });
  return <BodyText aria-live="polite">{waitsFor === '' ? progress : `${progress} (${waitsFor})`}</BodyText>;
}
