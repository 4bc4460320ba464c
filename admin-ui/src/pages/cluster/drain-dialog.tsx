/** A gateway gives its mails to the others and accepts none, but stays a member: before work on its machine. */
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import type { ClusterMember } from '../../api/types.ts';
import { ReasonDialog } from '../../components/reason-dialog.tsx';
import { useChanged } from './use-changed.ts';

export function DrainDialog({ member: { node, name }, onClose }: { member: ClusterMember; onClose(): void }) {
  const { t } = useTranslation();
  const changed = useChanged();
  const drain = async (reason: string): Promise<void> => {
    await api.cluster.drain.mutate({ member: node, on: true, reason });
    await changed();
  };
  return (
    <ReasonDialog
      opened
      title={t('cluster.drain.named', { name })}
      explanation={t('cluster.drain.text', { name })}
      action={t('cluster.drain.action')}
      onClose={onClose}
      onConfirm={drain}
    />
  );
}
