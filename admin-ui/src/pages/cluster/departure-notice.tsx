/** A gateway is being drained or removed: the progress or the reason for failure, and a button to cancel. */

import { Group } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { CLUSTER_QUERIES } from '#ui/api/queries.ts';
import type { ClusterDeparture } from '#ui/api/types.ts';
import { actionProps, SecondaryButton } from '#ui/components/buttons.tsx';
import { ErrorNotice, Notice } from '#ui/components/notice.tsx';
import { BodyText } from '#ui/components/text.tsx';
import { useAction } from '#ui/components/use-action.ts';
import { DrainProgress } from './operation-progress.tsx';

interface DepartureNoticeProps {
  readonly departure: ClusterDeparture;
  /** False if the operator lacks permission, or if the drain is part of a replacement, which must be cancelled instead. */
  readonly canCancel: boolean;
}

export function DepartureNotice({ departure, canCancel }: DepartureNoticeProps) {
  const { t } = useTranslation();
  const { node, name, aim: purpose, reason, givenUp: failure } = departure;
  const cancel = useAction(
    () => api.cluster.drain.mutate({ member: node, on: false, reason: t('cluster.drain.stay') }),
    { invalidates: CLUSTER_QUERIES },
  );
  const isInProgress = failure === '';
  const retryHint = purpose === 'out' ? 'cluster.drain.againOut' : 'cluster.drain.againEmpty';
  return (
    <Notice tone="warn" title={t(isInProgress ? 'cluster.drain.title' : 'cluster.drain.stays', { name })}>
      {isInProgress ? <DrainProgress node={node} /> : <BodyText>{failure}</BodyText>}
      <BodyText>{t(isInProgress ? `cluster.drain.${purpose}` : retryHint)}</BodyText>
      {reason !== '' && <BodyText>{t('cluster.replace.why', { reason })}</BodyText>}
      <ErrorNotice error={cancel.error} />
      {canCancel && (
        <Group mt="xs">
          <SecondaryButton size="xs" {...actionProps(cancel)}>
            {t(isInProgress ? 'cluster.drain.stay' : 'close')}
          </SecondaryButton>
        </Group>
      )}
    </Notice>
  );
}
