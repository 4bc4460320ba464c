/** Which gateways have each gateway's history: its traces, decision records, report counts and pending CAs. */
import { DataList, Stack } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import type { TFunction } from 'i18next';
import { useTranslation } from 'react-i18next';
import { trpc } from '#ui/api/query-client.ts';
import type { ClusterMember, HistoryCopiesRow } from '#ui/api/types.ts';
import { Surface } from '#ui/components/layout.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { LoadFailure } from '#ui/components/query-result.tsx';
import { BodyText, DataListEntry } from '#ui/components/text.tsx';

const REFRESH_MS = 5_000;

const useHistory = () =>
  useQuery(trpc.cluster.history.queryOptions(undefined, { refetchInterval: REFRESH_MS }));

const describeOwner = ({ name, state }: HistoryCopiesRow, t: TFunction): string =>
  state === 'former' ? t('cluster.history.former', { name }) : name;

function describeHolders({ state, holders }: HistoryCopiesRow, t: TFunction): string {
  if (state === 'outdated') return t('cluster.history.outdated');
  if (holders.length === 0) return t('cluster.history.none');
  return t(holders.length === 1 ? 'cluster.history.onlyOn' : 'cluster.history.on', {
    names: holders.join(', '),
  });
}

export function HistoryCard() {
  const { t } = useTranslation();
  const { data, error } = useHistory();
  if (!data) return <LoadFailure title={t('cluster.history.title')} error={error} />;
  return (
    <Surface title={t('cluster.history.title')}>
      <Stack gap="sm">
        <BodyText>{t('cluster.history.text')}</BodyText>
        {data.isRedundant ? (
          <BodyText>{t('cluster.history.redundant')}</BodyText>
        ) : (
          <Notice tone="warn">{t('cluster.history.atRisk')}</Notice>
        )}
        <DataList labelWidth={240}>
          {data.rows.map((row) => (
            <DataListEntry key={row.node} label={describeOwner(row, t)}>
              {describeHolders(row, t)}
            </DataListEntry>
          ))}
        </DataList>
      </Stack>
    </Surface>
  );
}

function isStoredOnlyOn({ node, name }: ClusterMember, row: HistoryCopiesRow): boolean {
  const isStoredThere = row.node === node || row.holders.includes(name);
  return isStoredThere && row.holders.every((holder) => holder === name);
}

/** Warns of history that is stored only on this gateway and would be lost with it. Draining copies it to the others first. */
export function HistoryLossNotice({ member, isDrained }: { member: ClusterMember; isDrained: boolean }) {
  const { t } = useTranslation();
  const { data, error } = useHistory();
  if (!data) return <LoadFailure title={t('cluster.history.title')} error={error} />;
  const { node, name } = member;
  if (data.rows.some((row) => row.node === node && row.state === 'outdated'))
    return <Notice tone="warn">{t('cluster.history.upgradeFirst', { name })}</Notice>;
  const others = data.rows.filter((row) => row.node !== node && row.state !== 'former');
  if (others.length > 0 && others.every(({ state }) => state === 'outdated'))
    return <Notice tone="warn">{t('cluster.history.upgradeOthers', { name })}</Notice>;
  const lost = data.rows.filter((row) => isStoredOnlyOn(member, row));
  if (isDrained || lost.length === 0) return null;
  const names = lost.map((row) => describeOwner(row, t)).join(', ');
  return <Notice tone="warn">{t('cluster.history.lost', { name, names })}</Notice>;
}
