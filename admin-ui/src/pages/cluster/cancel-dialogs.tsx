/** What was asked for and is not done yet is called off: a replacement, a new generation. */
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import { ReasonDialog } from '../../components/form-dialog.tsx';

export function EndReplacementDialog({ name, onClose }: { name: string; onClose(): void }) {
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

export function CancelRecoveryDialog({ onClose }: { onClose(): void }) {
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
