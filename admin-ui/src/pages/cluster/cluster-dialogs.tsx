/** The dialogs of the Cluster page. */

import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import type { ClusterMember, ClusterStatus } from '../../api/types.ts';
import { ReasonDialog } from '../../components/form-dialog.tsx';
import { QueryResult } from '../../components/query-result.tsx';
import { BodyText } from '../../components/text.tsx';
import { RecoverDialog } from './recover-dialog.tsx';
import { RemoveDialog } from './remove-dialog.tsx';
import { ReplacementDialog } from './replacement-dialog.tsx';
import { StepList } from './step-list.tsx';
import { TokenDialog } from './token-dialog.tsx';

export type ClusterDialog =
  | { readonly kind: 'form' | 'token' | 'recover' | 'call-off' | 'follow' | 'end-replacement' }
  | { readonly kind: 'drain' | 'remove' | 'replace'; readonly node: string };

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
    case 'form':
      return <CreateClusterDialog onClose={close} />;
    case 'token':
      return <TokenDialog onClose={close} />;
    case 'recover':
      return <RecoverDialog status={status} onClose={close} />;
    case 'call-off':
      return <CancelRecoveryDialog onClose={close} />;
    case 'follow':
      return replacement && <ReplacementDialog replacement={replacement} status={status} onClose={close} />;
    case 'end-replacement':
      return replacement && <EndReplacementDialog name={replacement.name} onClose={close} />;
    case 'drain':
      return selected && <DrainDialog member={selected} onClose={close} />;
    case 'remove': {
      const shared = { members, isExternal: external !== '', onClose: close };
      return selected && <RemoveDialog key={selected.node} member={selected} {...shared} />;
    }
    case 'replace': {
      const onStarted = (): void => onOpen({ kind: 'follow' });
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
  const plan = useQuery({
    queryKey: ['cluster', 'plan'],
    queryFn: () => api.cluster.plan.query(),
  });
  return (
    <ReasonDialog
      title={t('cluster.form.title')}
      explanation={t('cluster.form.text')}
      action={t('cluster.form.action')}
      needed={false}
      blocked={!plan.isSuccess}
      onClose={onClose}
      onConfirm={(reason) => api.cluster.init.mutate({ reason })}
      success={t('cluster.form.done')}
      invalidates={[['cluster']]}
    >
      <QueryResult query={plan}>{(steps) => <StepList steps={steps} />}</QueryResult>
    </ReasonDialog>
  );
}

/** Drains a gateway for maintenance. It hands its messages to the others and accepts no new ones, but remains a member. */
function DrainDialog({ member: { node, name }, onClose }: { member: ClusterMember; onClose(): void }) {
  const { t } = useTranslation();
  return (
    <ReasonDialog
      title={t('cluster.drain.named', { name })}
      explanation={t('cluster.drain.text', { name })}
      action={t('cluster.drain.action')}
      onClose={onClose}
      onConfirm={(reason) => api.cluster.drain.mutate({ member: node, on: true, reason })}
      invalidates={[['cluster']]}
    />
  );
}

interface ReplaceDialogProps {
  readonly member: ClusterMember;
  onClose(): void;
  /** Called once the replacement has started. */
  onStarted(): void;
}

/** Shows the steps for replacing a member and asks for confirmation. */
function ReplaceDialog({ member: { node, name }, onClose, onStarted }: ReplaceDialogProps) {
  const { t } = useTranslation();
  const plan = useQuery({
    queryKey: ['cluster', 'replacePlan', node],
    queryFn: () => api.cluster.replacePlan.query({ member: node }),
  });
  return (
    <ReasonDialog
      title={t('cluster.replace.title', { name })}
      explanation={t('cluster.replace.text')}
      action={t('cluster.replace.begin')}
      word={name}
      dangerous
      blocked={!plan.isSuccess}
      onClose={onClose}
      onConfirm={(reason) => api.cluster.replace.mutate({ member: node, reason })}
      invalidates={[['cluster']]}
      onDone={onStarted}
    >
      <QueryResult query={plan}>
        {({ steps, spare }) => (
          <>
            <StepList steps={steps.map((step) => t(`cluster.replace.step.${step}`, { name, spare }))} />
            <BodyText>{t('cluster.replace.later')}</BodyText>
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
      invalidates={[['cluster']]}
    />
  );
}

function CancelRecoveryDialog({ onClose }: { onClose(): void }) {
  const { t } = useTranslation();
  return (
    <ReasonDialog
      title={t('cluster.callOff.title')}
      explanation={t('cluster.callOff.text')}
      action={t('cluster.callOff.action')}
      onClose={onClose}
      onConfirm={(reason) => api.cluster.recover.mutate({ confirmDead: [], cancel: true, reason })}
      success={t('cluster.callOff.done')}
      invalidates={[['cluster']]}
    />
  );
}
