/**
 * Follows a replacement in progress. The operator lets the new machine join, and decides whether to wait for messages
 * that cannot be drained. The cluster does the rest whether or not the dialog is open.
 */
import { Button, Checkbox, Group, Stack } from '@mantine/core';
import type { TFunction } from 'i18next';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { CLUSTER_QUERIES } from '#ui/api/queries.ts';
import type { ClusterReplacement, ClusterStatus, ReplacementStage } from '#ui/api/types.ts';
import { actionProps, SecondaryButton } from '#ui/components/buttons.tsx';
import { Dialog } from '#ui/components/dialog.tsx';
import { ErrorNotice, Notice } from '#ui/components/notice.tsx';
import { BodyText, Hint } from '#ui/components/text.tsx';
import { useAction } from '#ui/components/use-action.ts';
import { useForm } from '#ui/components/use-form.ts';
import { DrainProgress, StepTimeline } from './operation-progress.tsx';
import { JoinToken } from './token-dialog.tsx';

interface ReplacementDialogProps {
  readonly replacement: ClusterReplacement;
  readonly status: ClusterStatus;
  onClose(): void;
}

export function ReplacementDialog({ replacement, status, onClose }: ReplacementDialogProps) {
  const { t } = useTranslation();
  const { name, node, reason, now: progress, steps, spare: successor, at: activeStep } = replacement;
  const departure = status.departure?.node === node ? status.departure : null;
  const otherDeparture = departure === null && progress.stage === 'remove' ? status.departure : null;
  // `givenUp` is the reason why draining failed, or empty while it continues.
  const isStuck = departure !== null && departure.givenUp !== '';
  return (
    <Dialog opened onClose={onClose} title={t('cluster.replace.running', { name })} size="lg">
      <Stack>
        <StepTimeline
          steps={steps.map((step) => t(`cluster.replace.step.${step}`, { name, spare: successor }))}
          active={activeStep}
          doneLabel={t('cluster.replace.stepDone')}
          getDetail={(index) => (index === activeStep ? stageText(progress, name, t) : null)}
        />
        {progress.stage === 'token' && (
          <JoinStep key={progress.joins} joiningRole={progress.joins} reason={reason} />
        )}
        {departure && !isStuck && <DrainProgress node={node} />}
        {otherDeparture?.givenUp === '' && (
          <BodyText>{t('cluster.drain.before', { name: otherDeparture.name })}</BodyText>
        )}
        {isStuck && <ResumeReplacement replacement={replacement} failure={departure.givenUp} />}
        <Hint>{t('cluster.replace.later')}</Hint>
        <Group justify="flex-end">
          <SecondaryButton onClick={onClose}>{t('close')}</SecondaryButton>
        </Group>
      </Stack>
    </Dialog>
  );
}

/** Creates a join token for the new machine on request. A token is shown only once, so another can be created. */
function JoinStep({ joiningRole, reason }: { joiningRole: 'gateway' | 'witness'; reason: string }) {
  const { t } = useTranslation();
  const createToken = useAction(() => api.cluster.token.mutate({ role: joiningRole, reason }));
  if (createToken.data) return <JoinToken token={createToken.data} isWitness={joiningRole === 'witness'} />;
  return (
    <Stack gap="xs" align="flex-start">
      <BodyText>{t('cluster.token.text')}</BodyText>
      <ErrorNotice error={createToken.error} />
      <Button {...actionProps(createToken)}>{t('cluster.token.make')}</Button>
    </Stack>
  );
}

/** Draining has failed, and the member stays until the operator decides how to continue. */
function ResumeReplacement({ replacement, failure }: { replacement: ClusterReplacement; failure: string }) {
  const { node, name, reason } = replacement;
  const { t } = useTranslation();
  const form = useForm({ withoutDrain: false });
  const resume = useAction(() => api.cluster.replace.mutate({ member: node, ...form.values, reason }), {
    invalidates: CLUSTER_QUERIES,
  });
  return (
    <Stack gap="xs" align="flex-start">
      <Notice tone="warn" title={t('cluster.drain.stays', { name })}>
        {failure}
      </Notice>
      <ErrorNotice error={resume.error} />
      <Checkbox label={t('cluster.remove.withoutDrain')} {...form.checkbox('withoutDrain')} />
      <Button {...actionProps(resume)}>{t('cluster.replace.again')}</Button>
    </Stack>
  );
}

interface ReplacementNoticeProps {
  readonly replacement: ClusterReplacement;
  /** Each is null if the operator lacks permission. */
  readonly onResume: (() => void) | null;
  readonly onEnd: (() => void) | null;
}

/** The progress of a replacement, with buttons to continue or cancel it. */
export function ReplacementNotice({ replacement, onResume, onEnd }: ReplacementNoticeProps) {
  const { t } = useTranslation();
  const { name, now: progress, reason } = replacement;
  return (
    <Notice tone={progress.stage === 'done' ? 'good' : 'calm'} title={t('cluster.replace.running', { name })}>
      <BodyText>{stageText(progress, name, t)}</BodyText>
      <BodyText>{t('cluster.replace.why', { reason })}</BodyText>
      <Group mt="xs" gap="xs">
        {onResume !== null && (
          <Button size="xs" onClick={onResume}>
            {t('cluster.replace.goOn')}
          </Button>
        )}
        {onEnd !== null && (
          <SecondaryButton size="xs" onClick={onEnd}>
            {t('cluster.replace.end')}
          </SecondaryButton>
        )}
      </Group>
    </Notice>
  );
}

/** `name` is the member being replaced. */
function stageText(progress: ReplacementStage, name: string, t: TFunction): string {
  switch (progress.stage) {
    case 'token':
      return t(`cluster.replace.now.${progress.joins}`);
    case 'starts':
      return t('cluster.replace.now.starts', { name: progress.name });
    case 'catches-up':
      return progress.behind === null
        ? t('cluster.replace.now.catchesUp', { name: progress.name })
        : t('cluster.replace.now.behind', { name: progress.name, count: progress.behind });
    case 'remove':
      return t('cluster.replace.now.remove', { name });
    case 'votes':
      if (progress.waitsFor !== '') return progress.waitsFor;
      return t('cluster.replace.now.votes', { there: progress.there, count: progress.count });
    case 'done':
      return t('cluster.replace.done', { name });
  }
}
