/** Another member in the place of one: what that does, in which order, and that it is wanted. */
import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import type { ClusterMember } from '../../api/types.ts';
import { ReasonDialog } from '../../components/form-dialog.tsx';
import { QueryResult } from '../../components/query-result.tsx';
import { BodyText } from '../../components/text.tsx';
import { StepList } from './step-list.tsx';

interface ReplaceDialogProps {
  readonly member: ClusterMember;
  onClose(): void;
  /** It has begun: from here on it is followed. */
  onBegun(): void;
}

export function ReplaceDialog({ member: { node, name }, onClose, onBegun }: ReplaceDialogProps) {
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
      onDone={onBegun}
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
