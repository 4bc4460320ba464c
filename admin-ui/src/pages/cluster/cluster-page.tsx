/** The cluster's health and members, and the actions for adding members. */

import { useQuery } from '@tanstack/react-query';
import { useEffect, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { VIEWED_AT } from '#ui/api/past.ts';
import { trpc } from '#ui/api/query-client.ts';
import { useCan, useSession } from '#ui/auth/use-session.ts';
import { AddButton } from '#ui/components/buttons.tsx';
import { PageHeader } from '#ui/components/layout.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { AddressCard } from './address-card.tsx';
import { type ClusterDialog, ClusterDialogs } from './cluster-dialogs.tsx';
import { ClusterKeyCard } from './cluster-key-card.tsx';
import { DivergenceCards } from './divergence-card.tsx';
import { DrillCard } from './drill-card.tsx';
import { EndpointsCard } from './endpoints-card.tsx';
import { Members } from './members.tsx';
import { Standalone } from './standalone.tsx';
import { UpgradeCard } from './upgrade-card.tsx';
import { useCompletionToasts } from './use-completion-toasts.ts';

const REFRESH_MS = 5_000;
const ACTIVE_POLL_MS = 2_000; // While a member is leaving or being replaced.

export function ClusterPage() {
  const { t } = useTranslation();
  if (VIEWED_AT === null) return <CurrentCluster />;
  // The log does not record the gateways' past status, only where the cluster key was stored.
  return (
    <>
      <PageHeader title={t('cluster.title')} lead={t('cluster.lead')} />
      <ClusterKeyCard />
    </>
  );
}

function CurrentCluster() {
  const { t } = useTranslation();
  const can = useCan();
  const isDemo = useSession().mailbox;
  const [dialog, setDialog] = useState<ClusterDialog | null>(null);
  const query = useQuery(
    trpc.cluster.status.queryOptions(undefined, {
      refetchInterval: ({ state: { data } }) =>
        data?.departure || data?.replacement || data?.switchover ? ACTIVE_POLL_MS : REFRESH_MS,
    }),
  );
  useCompletionToasts(query.data);
  const isProgressOpen = dialog?.kind === 'replacement-progress';
  const isReplacementOver = query.data?.replacement === null;
  useEffect(() => {
    if (isProgressOpen && isReplacementOver) setDialog(null);
  }, [isProgressOpen, isReplacementOver]);
  const isMember = query.data !== undefined && query.data.mode !== 'single';
  return (
    <>
      <PageHeader
        title={t('cluster.title')}
        lead={t('cluster.lead')}
        actions={
          isMember &&
          can('cluster.token') && (
            <AddButton onClick={() => setDialog({ kind: 'token' })}>{t('cluster.token.action')}</AddButton>
          )
        }
      />
      <QueryResult query={query}>
        {(status) => (
          <>
            {isMember ? (
              <Members status={status} onOpen={setDialog} />
            ) : (
              <Standalone
                isDemo={isDemo}
                onCreate={can('cluster.init') ? () => setDialog({ kind: 'create' }) : null}
              />
            )}
            {status.divergences.length > 0 && <DivergenceCards key={status.divergences.length} />}
            {(isMember || !isDemo) && can('endpoints.mailSettings') && (
              <EndpointsCard members={status.members.map(({ node }) => node)} />
            )}
            <AddressCard />
            {isMember && <DrillCard />}
            <UpgradeCard />
            <ClusterKeyCard />
            <ClusterDialogs dialog={dialog} status={status} onOpen={setDialog} />
          </>
        )}
      </QueryResult>
    </>
  );
}
