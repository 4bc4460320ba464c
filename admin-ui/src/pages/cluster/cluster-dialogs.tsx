/**
 * The dialogs of the Cluster page. A witness only votes. A pair is a cluster of one voter and one standby. The generation is a number
 * that increases with each recovery from a lost quorum.
 */

import { Checkbox, Stack, TextInput } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { TextError } from '#ui/api/error-text.ts';
import { CLUSTER_QUERIES } from '#ui/api/queries.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { ClusterMember, ClusterStatus } from '#ui/api/types.ts';
import { useSession } from '#ui/auth/use-session.ts';
import { dialogTexts, ReasonDialog } from '#ui/components/form-dialog.tsx';
import { formatDateTime } from '#ui/components/format.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { BodyText } from '#ui/components/text.tsx';
import { toast } from '#ui/components/toast.tsx';
import { type Form, useForm } from '#ui/components/use-form.ts';
import { DivergenceLossNotice } from './divergence-card.tsx';
import { HistoryLossNotice } from './history-copies.tsx';
import { KeyLossNotice } from './key-loss-notice.tsx';
import { StepList } from './operation-progress.tsx';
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
      const shared = { members, isExternal: external !== '', onClose: close };
      return selected && <RemoveDialog key={selected.node} member={selected} {...shared} />;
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

function CancelRecoveryDialog({ onClose }: { onClose(): void }) {
  const { t } = useTranslation();
  return (
    <ReasonDialog
      {...dialogTexts(t, 'cluster.callOff')}
      onClose={onClose}
      onConfirm={(reason) => api.cluster.recover.mutate({ confirmDead: [], cancel: true, reason })}
      success={t('cluster.callOff.done')}
      invalidates={CLUSTER_QUERIES}
    />
  );
}

/** Starts a new generation on this gateway after most voters are permanently lost. The operator confirms which members are down. */
function RecoverDialog({ status, onClose }: { status: ClusterStatus; onClose(): void }) {
  const { t } = useTranslation();
  const [deadNodes, setDeadNodes] = useState<string[]>([]);
  const others = status.members.filter(({ isSelf }) => !isSelf);
  /** An external etcd can lose its data even while all gateways are up. */
  const isExternal = status.external !== '';
  const selfName = status.members.find(({ isSelf }) => isSelf)?.name ?? '';
  const form = useForm({ name: '', password: '', code: '' });
  const policy = useQuery(trpc.approvals.policy.queryOptions());
  const needsApproval = policy.data?.demandedFor.includes('recover-cluster') ?? false;
  const plan = useQuery(trpc.cluster.recoverPlan.queryOptions(undefined, { gcTime: 0 }));
  return (
    <ReasonDialog
      {...dialogTexts(t, 'cluster.recover', { generation: status.generation + 1 })}
      confirmationText={selfName}
      dangerous
      blocked={deadNodes.length === 0 && !isExternal}
      onClose={onClose}
      onConfirm={(reason) =>
        api.cluster.recover.mutate({
          confirmDead: deadNodes,
          ...(needsApproval && { second: form.values }),
          reason,
        })
      }
      success={t('cluster.recover.done')}
      invalidates={CLUSTER_QUERIES}
    >
      <Stack gap="sm">
        <Notice tone="bad" title={t('cluster.recover.sure')}>
          {t('cluster.recover.sureText')}
        </Notice>
        <QueryResult query={plan}>
          {({ upToDateAtMs }) => (
            <Notice tone="warn" title={t('cluster.recover.missed', { time: formatDateTime(upToDateAtMs) })}>
              {t('cluster.recover.missedText')}
            </Notice>
          )}
        </QueryResult>
        <Checkbox.Group label={t('cluster.recover.dead')} value={deadNodes} onChange={setDeadNodes}>
          <Stack gap="xs" mt="xs">
            {others.map(({ node, name, site }) => (
              <Checkbox key={node} value={node} label={site === '' ? name : `${name} (${site})`} />
            ))}
          </Stack>
        </Checkbox.Group>
        <KeyLossNotice members={others.filter(({ node }) => deadNodes.includes(node))} />
        <BodyText>{t(isExternal ? 'cluster.recover.external' : 'cluster.recover.follow')}</BodyText>
        {needsApproval && <ApproverFields form={form} />}
      </Stack>
    </ReasonDialog>
  );
}

/** The second operator approves by entering their credentials here. */
function ApproverFields({ form }: { form: Form<{ name: string; password: string; code: string }> }) {
  const { t } = useTranslation();
  return (
    <>
      <TextInput
        label={t('cluster.recover.second')}
        description={t('cluster.recover.secondText')}
        {...form.field('name')}
        autoComplete="off"
        required
      />
      <TextInput
        type="password"
        label={t('cluster.recover.secondPassword')}
        {...form.field('password')}
        autoComplete="off"
        required
      />
      <TextInput
        label={t('secondStep.ofSecond')}
        autoComplete="off"
        inputMode="numeric"
        {...form.field('code')}
      />
    </>
  );
}

interface RemoveDialogProps {
  readonly member: ClusterMember;
  readonly members: readonly ClusterMember[];
  /** The cluster uses an external etcd. */
  readonly isExternal: boolean;
  onClose(): void;
}

const VOTERS_BEFORE_PAIR = 3; // Removing one of three voters can leave a voter and a standby.

/** Confirms the permanent removal of a member. The cluster carries it out whether or not the page stays open. */
function RemoveDialog({ member, members, isExternal, onClose }: RemoveDialogProps) {
  const { t } = useTranslation();
  const form = useForm({ withoutDrain: false, toPair: false });
  const { withoutDrain, toPair } = form.values;
  const { name, node, role, alive, isSelf } = member;
  const isOnline = role !== 'witness' && (alive === true || isSelf);
  const shouldDrain = isOnline && !withoutDrain;
  const voterCount = members.filter(({ role }) => role === 'voter').length;
  const canShrinkToPair = role === 'voter' && voterCount === VOTERS_BEFORE_PAIR;
  const steps = removalSteps(member, { isOnline, shouldDrain, isExternal });
  const remove = async (reason: string): Promise<void> => {
    const result = await api.cluster.takeOut.mutate({ member: node, toPair, withoutDrain, reason });
    toast(t(result.leaves ? 'cluster.remove.begun' : 'cluster.remove.done', { name }));
  };
  return (
    <ReasonDialog
      {...dialogTexts(t, 'cluster.remove', { name })}
      confirmationText={name}
      dangerous
      onClose={onClose}
      onConfirm={remove}
      invalidates={CLUSTER_QUERIES}
    >
      <Stack gap="sm">
        <StepList steps={steps.map((step) => t(`cluster.remove.step.${step}`, { name }))} />
        <HistoryLossNotice member={member} isDrained={shouldDrain} />
        <DivergenceLossNotice member={member} />
        <KeyLossNotice members={[member]} />
        {isOnline && <Checkbox label={t('cluster.remove.withoutDrain')} {...form.checkbox('withoutDrain')} />}
        {canShrinkToPair && <Checkbox label={t('cluster.remove.toPair')} {...form.checkbox('toPair')} />}
      </Stack>
    </ReasonDialog>
  );
}

/** The translation keys of the removal's steps, in order. */
function removalSteps(
  { role, isSelf }: ClusterMember,
  { isOnline, shouldDrain, isExternal }: { isOnline: boolean; shouldDrain: boolean; isExternal: boolean },
): string[] {
  const isGateway = role !== 'witness';
  const undrainedStep = isOnline ? 'later' : 'adopted';
  const messagesStep = shouldDrain ? 'drain' : undrainedStep;
  return [
    ...(isGateway ? [messagesStep] : []),
    ...(shouldDrain ? ['history'] : []),
    isExternal ? 'external' : 'out',
    ...(isGateway ? ['key', 'tls'] : []),
    ...(isSelf ? ['self'] : []),
  ];
}
