/** A gateway gives its mails to the others and accepts none, but stays a member: before work on its machine. */
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import type { ClusterMember } from '../../api/types.ts';
import { ReasonDialog } from '../../components/form-dialog.tsx';

export function DrainDialog({ member: { node, name }, onClose }: { member: ClusterMember; onClose(): void }) {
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
