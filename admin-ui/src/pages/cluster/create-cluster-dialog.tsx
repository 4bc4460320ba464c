/** Makes a cluster out of a gateway on its own, after showing what that does. */
import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import { ReasonDialog } from '../../components/form-dialog.tsx';
import { QueryResult } from '../../components/query-result.tsx';
import { StepList } from './step-list.tsx';

export function CreateClusterDialog({ onClose }: { onClose(): void }) {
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
