/** Opens the chosen dialog of the Cluster page, and defines those that create a cluster and drain or replace a member. */

import { Checkbox, Stack } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { TextError } from '#ui/api/error-text.ts';
import { CLUSTER_QUERIES } from '#ui/api/queries.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { ClusterMember, ClusterStatus } from '#ui/api/types.ts';
import { useSession } from '#ui/auth/use-session.ts';
import { dialogTexts, ReasonDialog } from '#ui/components/form-dialog.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { BodyText } from '#ui/components/text.tsx';
import { useForm } from '#ui/components/use-form.ts';
import { DivergenceLossNotice } from './divergence-card.tsx';
import { HistoryLossNotice } from './history-copies.tsx';
import { KeyLossNotice } from './key-loss-notice.tsx';
import { StepList } from './operation-progress.tsx';
import { CancelRecoveryDialog, RecoverDialog } from './recovery-dialogs.tsx';
import { RemoveDialog } from './remove-dialog.tsx';
import { ReplacementDialog } from './replacement-dialog.tsx';
import { SwitchoverDialog } from './switchover.tsx';
import { TokenDialog } from './token-dialog.tsx';

export type ClusterDialog =
  | {
      readonly kind:
        | 'create'
        | 'token'
        | 'recover'
        | 'cancel-recovery'
        | 'replacement-progress'
        | 'end-replacement';
    }
  | { readonly kind: 'drain' | 'remove' | 'replace' | 'switchover'; readonly node: string };

interface ClusterDialogsProps {
  readonly dialog: ClusterDialog | null;
  readonly status: ClusterStatus;
  onOpen(dialog: ClusterDialog | null): void;
}

export function ClusterDialogs({ dialog, status, onOpen }: ClusterDialogsProps) {
  const close = (): void => onOpen(null);
  const { members, replacement, external } = status;
  const selected = dialog && 'node' in dialog ? members.find(({ node }) => node === dialog.node) : undefined;
  switch (dialog?.kind) {
    case 'create':
      return <CreateClusterDialog onClose={close} />;
    case 'token':
      return <TokenDialog needsCutOffChoice={status.isCutOffChoiceOpen} onClose={close} />;
    case 'recover':
      return <RecoverDialog status={status} onClose={close} />;
    case 'cancel-recovery':
      return <CancelRecoveryDialog onClose={close} />;
    case 'replacement-progress':
      return replacement && <ReplacementDialog replacement={replacement} status={status} onClose={close} />;
    case 'end-replacement':
      return replacement && <EndReplacementDialog name={replacement.name} onClose={close} />;
    case 'drain':
      return selected && <DrainDialog member={selected} onClose={close} />;
    case 'switchover':
      return selected && <SwitchoverDialog member={selected} onClose={close} />;
    case 'remove': {
      const isExternal = external !== '';
      return (
        selected && (
          <RemoveDialog
            key={selected.node}
            member={selected}
            members={members}
            isExternal={isExternal}
            onClose={close}
          />
        )
      );
    }
    case 'replace': {
      const onStarted = (): void => onOpen({ kind: 'replacement-progress' });
      return (
        selected && (
          <ReplaceDialog key={selected.node} member={selected} onClose={close} onStarted={onStarted} />
        )
      );
    }
    case undefined:
      return null;
  }
}

/** Turns a standalone gateway into a cluster, after showing the steps involved. */
function CreateClusterDialog({ onClose }: { onClose(): void }) {
  const { t } = useTranslation();
  const plan = useQuery(trpc.cluster.plan.queryOptions());
  const isDemo = useSession().mailbox; // A gateway in demo mode shares no settings.
  const form = useForm({ isShared: !isDemo });

  async function create(reason: string): Promise<void> {
    const shared = await api.cluster.init.mutate({ keepSettings: !form.values.isShared, reason });
    if (shared?.outcome.kind === 'put-back')
      throw new TextError('cluster.form.fileRestored', { cause: shared.outcome.problem });
  }

  return (
    <ReasonDialog
      {...dialogTexts(t, 'cluster.form')}
      needsReason={false}
      blocked={!plan.isSuccess}
      onClose={onClose}
      onConfirm={create}
      success={t('cluster.form.done')}
      invalidates={CLUSTER_QUERIES}
    >
      <QueryResult query={plan}>{(steps) => <StepList steps={steps} />}</QueryResult>
      {isDemo ? (
        <Notice tone="calm">{t('cluster.form.demo')}</Notice>
      ) : (
        <Checkbox label={t('cluster.form.share')} {...form.checkbox('isShared')} />
      )}
      <Notice tone="warn">
        <Stack gap="xs">
          {form.values.isShared && <span>{t('cluster.form.editsFile')}</span>}
          <span>{t('cluster.form.noOlder')}</span>
        </Stack>
      </Notice>
    </ReasonDialog>
  );
}

/** Drains a gateway for maintenance. It hands its messages to the others and accepts no new ones, but remains a member. */
function DrainDialog({ member: { node, name }, onClose }: { member: ClusterMember; onClose(): void }) {
  const { t } = useTranslation();
  return (
    <ReasonDialog
      needsReason={false}
      title={t('cluster.drain.named', { name })}
      explanation={t('cluster.drain.text', { name })}
      action={t('cluster.drain.action')}
      onClose={onClose}
      onConfirm={(reason) => api.cluster.drain.mutate({ member: node, on: true, reason })}
      invalidates={CLUSTER_QUERIES}
    />
  );
}

interface ReplaceDialogProps {
  readonly member: ClusterMember;
  onClose(): void;
  onStarted(): void;
}

/** Shows the steps for replacing a member and asks for confirmation. */
function ReplaceDialog({ member, onClose, onStarted }: ReplaceDialogProps) {
  const { t } = useTranslation();
  const { node, name, alive } = member;
  const plan = useQuery(trpc.cluster.replacePlan.queryOptions({ member: node }));
  return (
    <ReasonDialog
      title={t('cluster.replace.title', { name })}
      explanation={t('cluster.replace.text')}
      action={t('cluster.replace.begin')}
      confirmationText={name}
      dangerous
      blocked={!plan.isSuccess}
      onClose={onClose}
      onConfirm={(reason) => api.cluster.replace.mutate({ member: node, reason })}
      invalidates={CLUSTER_QUERIES}
      onDone={onStarted}
    >
      <QueryResult query={plan}>
        {({ steps, spare }) => (
          <>
            <StepList steps={steps.map((step) => t(`cluster.replace.step.${step}`, { name, spare }))} />
            <BodyText>{t('cluster.replace.later')}</BodyText>
            <HistoryLossNotice member={member} isDrained={alive === true} />
            <DivergenceLossNotice member={member} />
            <KeyLossNotice members={[member]} />
          </>
        )}
      </QueryResult>
    </ReasonDialog>
  );
}

/** Cancels a replacement that has not finished. */
function EndReplacementDialog({ name, onClose }: { name: string; onClose(): void }) {
  const { t } = useTranslation();
  return (
    <ReasonDialog
      title={t('cluster.replace.endTitle', { name })}
      explanation={t('cluster.replace.endText')}
      action={t('cluster.replace.end')}
      onClose={onClose}
      onConfirm={(reason) => api.cluster.endReplacement.mutate({ reason })}
      success={t('cluster.replace.ended', { name })}
      invalidates={CLUSTER_QUERIES}
    />
  );
}
