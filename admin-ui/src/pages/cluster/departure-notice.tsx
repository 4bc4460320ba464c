/** A gateway was told to give away its mails: how far it is, or why it did not come about, and the way back. */
import { Group } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import type { ClusterDeparture } from '../../api/types.ts';
import { runs, SecondaryButton } from '../../components/buttons.tsx';
import { ErrorNotice, Notice } from '../../components/notice.tsx';
import { BodyText } from '../../components/text.tsx';
import { useAction } from '../../components/use-action.ts';
import { DrainProgress } from './drain-progress.tsx';

interface DepartureNoticeProps {
  readonly departure: ClusterDeparture;
  /** False where this operator may not, and where it belongs to a replacement, which is called off instead. */
  readonly canStay: boolean;
}

export function DepartureNotice({ departure, canStay }: DepartureNoticeProps) {
  const { t } = useTranslation();
  const { node, name, aim, reason, givenUp } = departure;
  const stay = useAction(
    () => api.cluster.drain.mutate({ member: node, on: false, reason: t('cluster.drain.stay') }),
    { invalidates: [['cluster']] },
  );
  const isUnderWay = givenUp === '';
  const again = aim === 'out' ? 'cluster.drain.againOut' : 'cluster.drain.againEmpty';
  return (
    <Notice tone="warn" title={t(isUnderWay ? 'cluster.drain.title' : 'cluster.drain.stays', { name })}>
      {isUnderWay ? <DrainProgress node={node} /> : <BodyText>{givenUp}</BodyText>}
      <BodyText>{t(isUnderWay ? `cluster.drain.${aim}` : again)}</BodyText>
      <BodyText>{t('cluster.replace.why', { reason })}</BodyText>
      <ErrorNotice error={stay.error} />
      {canStay && (
        <Group mt="xs">
          <SecondaryButton size="xs" {...runs(stay)}>
            {t(isUnderWay ? 'cluster.drain.stay' : 'close')}
          </SecondaryButton>
        </Group>
      )}
    </Notice>
  );
}
