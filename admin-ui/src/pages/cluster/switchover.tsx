/** Hands the voter role of a pair to its standby. */
import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { CLUSTER_QUERIES } from '#ui/api/queries.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { ClusterMember, ClusterStatus } from '#ui/api/types.ts';
import { ReasonDialog } from '#ui/components/form-dialog.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { StepList } from './operation-progress.tsx';

const STEPS = ['copy', 'swap', 'pause'] as const;

export function SwitchoverDialog({
  member: { node, name },
  onClose,
}: {
  member: ClusterMember;
  onClose(): void;
}) {
  const { t } = useTranslation();
  const plan = useQuery(trpc.cluster.switchoverPlan.queryOptions({ member: node }));
  return (
    <ReasonDialog
      needsReason={false}
      title={t('cluster.switchover.title', { name })}
      explanation={t('cluster.switchover.text')}
      action={t('cluster.switchover.action')}
      blocked={!plan.isSuccess}
      onClose={onClose}
      onConfirm={(reason) => api.cluster.switchover.mutate({ member: node, reason })}
      invalidates={CLUSTER_QUERIES}
    >
      <QueryResult query={plan}>
        {({ from }) => (
          <StepList steps={STEPS.map((step) => t(`cluster.switchover.step.${step}`, { name, from }))} />
        )}
      </QueryResult>
    </ReasonDialog>
  );
}

export function SwitchoverNotice({ switchover }: { switchover: NonNullable<ClusterStatus['switchover']> }) {
  const { t } = useTranslation();
  const { name, stage, givenUp: failureReason } = switchover;
  return stage === 'undone' ? (
    <Notice tone="warn" title={t('cluster.switchover.undone', { name })}>
      {failureReason}
    </Notice>
  ) : (
    <Notice tone="calm" title={t('cluster.switchover.running', { name })}>
      {t(`cluster.switchover.${stage}`, { name })}
    </Notice>
  );
}
