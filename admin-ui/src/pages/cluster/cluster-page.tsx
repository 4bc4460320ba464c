/** The cluster's health and members, and the actions for adding members. */

import { Button, Group } from '@mantine/core';
import { IconServer2 } from '@tabler/icons-react';
import { useQuery } from '@tanstack/react-query';
import { useEffect, useRef, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { VIEWED_AT } from '#ui/api/past.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { ClusterStatus } from '#ui/api/types.ts';
import { useCan, useSession } from '#ui/auth/use-session.ts';
import { AddButton, CopyTextButton, SecondaryButton } from '#ui/components/buttons.tsx';
import { Card, EmptyList, PageHeader, Surface } from '#ui/components/layout.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { BodyText } from '#ui/components/text.tsx';
import { toast } from '#ui/components/toast.tsx';
import { AddressCard } from './address-card.tsx';
import { type ClusterDialog, ClusterDialogs } from './cluster-dialogs.tsx';
import { ClusterKeyCard } from './cluster-key-card.tsx';
import { DivergenceCards } from './divergence-card.tsx';
import { DrillCard } from './drill-card.tsx';
import { EndpointsCard } from './endpoints-card.tsx';
import { Members } from './members.tsx';
import { UpgradeCard } from './upgrade-card.tsx';

const REFRESH_MS = 5_000;
const ACTIVE_POLL_MS = 2_000; // While a member is leaving or being replaced.

const DEMO_PAIR_COMMANDS = [
  { installation: 'clone', command: 'npm run pair' },
  { installation: 'installed', command: 'sealgate demo pair' },
] as const;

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

/** In demo mode, the failover demo is shown above the button that creates a cluster. */
function Standalone({ isDemo, onCreate }: { isDemo: boolean; onCreate: (() => void) | null }) {
  const { t } = useTranslation();
  const CreateButton = isDemo ? SecondaryButton : Button;
  const action = onCreate && <CreateButton onClick={onCreate}>{t('cluster.form.action')}</CreateButton>;
  return (
    <>
      {isDemo && <DemoPairCard />}
      <Surface flush>
        <EmptyList icon={IconServer2} topic="cluster.single" action={action ?? undefined} />
      </Surface>
      {!isDemo && <DemoPairCard />}
    </>
  );
}

/** Shows a toast when a removal, replacement or switchover finishes while the page is open. */
function useCompletionToasts(status: ClusterStatus | undefined): void {
  const { t } = useTranslation();
  const previousStatus = useRef<ClusterStatus | undefined>(undefined);
  useEffect(() => {
    const previous = previousStatus.current;
    previousStatus.current = status;
    if (!previous || !status) return;
    const isRemoved = (node: string): boolean => !status.members.some((member) => member.node === node);
    const { replacement, departure, switchover } = previous;
    const voter = status.members.find(({ role }) => role === 'voter');
    if (switchover && status.switchover === null && voter?.node === switchover.node)
      toast(t('cluster.switchover.done', { name: switchover.name }));
    const isReplacementOver =
      replacement !== null && status.replacement === null && isRemoved(replacement.node);
    // A witness is removed before its successor joins, so if none is left, the replacement was cancelled.
    const lacksWitness =
      replacement?.now.stage === 'token' && !status.members.some(({ role }) => role === 'witness');
    if (isReplacementOver && !lacksWitness) toast(t('cluster.replace.done', { name: replacement.name }));
    else if (departure && isRemoved(departure.node))
      toast(t('cluster.remove.done', { name: departure.name }));
  }, [status, t]);
}

/** Points the operator of a standalone gateway to the command that shows a failover. */
function DemoPairCard() {
  const { t } = useTranslation();
  return (
    <Card title={t('cluster.demoPair.title')} gap="md">
      <BodyText>{t('cluster.demoPair.text')}</BodyText>
      {DEMO_PAIR_COMMANDS.map(({ installation, command }) => (
        <Group key={installation} gap="sm">
          <BodyText>{t(`cluster.demoPair.${installation}`)}</BodyText>
          <pre className="sg-source sg-surface">{command}</pre>
          <CopyTextButton text={command} />
        </Group>
      ))}
    </Card>
  );
}
