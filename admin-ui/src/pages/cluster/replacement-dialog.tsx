/**
 * A replacement that has begun: its steps, how far it is, and what is to be done by an operator: to let the new machine in,
 * and to say whether mails are to be waited for that do not go. The cluster does the rest, whether this is open or not.
 */
import { Button, Checkbox, Group, Stack, Text, Timeline } from '@mantine/core';
import { IconCheck } from '@tabler/icons-react';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import type { ClusterReplacement, ClusterStatus } from '../../api/types.ts';
import { SecondaryButton } from '../../components/buttons.tsx';
import { Dialog } from '../../components/dialog.tsx';
import { ErrorNotice, Notice } from '../../components/notice.tsx';
import { Hint, LongText } from '../../components/text.tsx';
import { useAction } from '../../components/use-action.ts';
import { DrainProgress } from './drain-progress.tsx';
import { stageText } from './stage-text.ts';
import { JoinToken } from './token-shown.tsx';

interface ReplacementDialogProps {
  readonly replacement: ClusterReplacement;
  readonly status: ClusterStatus;
  onClose(): void;
}

export function ReplacementDialog({ replacement, status, onClose }: ReplacementDialogProps) {
  const { t } = useTranslation();
  const { name, node, reason, now } = replacement;
  const departure = status.departure?.node === node ? status.departure : null;
  const other = departure === null && now.stage === 'remove' ? status.departure : null;
  const isStuck = departure !== null && departure.givenUp !== '';
  return (
    <Dialog opened onClose={onClose} title={t('cluster.replace.running', { name })} size="lg">
      <Stack>
        <Steps replacement={replacement} />
        {now.stage === 'token' && <Joining key={now.joins} joins={now.joins} reason={reason} />}
        {departure && !isStuck && <DrainProgress node={node} />}
        {other?.givenUp === '' && <Text size="sm">{t('cluster.drain.before', { name: other.name })}</Text>}
        {isStuck && <ResumeReplacement replacement={replacement} why={departure.givenUp} />}
        <Hint>{t('cluster.replace.later')}</Hint>
        <Group justify="flex-end">
          <SecondaryButton onClick={onClose}>{t('close')}</SecondaryButton>
        </Group>
      </Stack>
    </Dialog>
  );
}

function Steps({ replacement: { steps, spare, at, name, now } }: { replacement: ClusterReplacement }) {
  const { t } = useTranslation();
  return (
    <Timeline active={at} bulletSize={24} lineWidth={2} role="list">
      {steps.map((step, index) => (
        <Timeline.Item
          key={step}
          role="listitem"
          aria-current={index === at ? 'step' : undefined}
          bullet={index < at ? <IconCheck size={14} aria-label={t('cluster.replace.stepDone')} /> : index + 1}
        >
          <LongText fw={index === at ? 600 : 400}>
            {t(`cluster.replace.step.${step}`, { name, spare })}
          </LongText>
          {index === at && (
            <Text size="sm" c="dimmed" className="sg-long" aria-live="polite">
              {stageText(now, name, t)}
            </Text>
          )}
        </Timeline.Item>
      ))}
    </Timeline>
  );
}

/** A token for the new machine, made when it is asked for: it is shown once, so another one can be made. */
function Joining({ joins, reason }: { joins: 'gateway' | 'witness'; reason: string }) {
  const { t } = useTranslation();
  const make = useAction(() => api.cluster.token.mutate({ role: joins, reason }));
  if (make.data) return <JoinToken token={make.data} isWitness={joins === 'witness'} />;
  return (
    <Stack gap="xs" align="flex-start">
      <Text size="sm">{t('cluster.token.text')}</Text>
      <ErrorNotice error={make.error} />
      <Button loading={make.isPending} onClick={() => make.mutate()}>
        {t('cluster.token.make')}
      </Button>
    </Stack>
  );
}

/** The member could not give away its mails, and stays until somebody says how it goes on. */
function ResumeReplacement({
  replacement: { node, name, reason },
  why,
}: {
  replacement: ClusterReplacement;
  why: string;
}) {
  const { t } = useTranslation();
  const [withoutDrain, setWithoutDrain] = useState(false);
  const go = useAction(() => api.cluster.replace.mutate({ member: node, withoutDrain, reason }), {
    invalidates: [['cluster']],
  });
  return (
    <Stack gap="xs" align="flex-start">
      <Notice tone="warn" title={t('cluster.drain.stays', { name })}>
        {why}
      </Notice>
      <ErrorNotice error={go.error} />
      <Checkbox
        label={t('cluster.remove.withoutDrain')}
        checked={withoutDrain}
        onChange={(event) => setWithoutDrain(event.currentTarget.checked)}
      />
      <Button loading={go.isPending} onClick={() => go.mutate()}>
        {t('cluster.replace.again')}
      </Button>
    </Stack>
  );
}
