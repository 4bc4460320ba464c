/** Warns about the HSM keys that the cluster loses with the gateways that are about to be removed. */

import { Stack } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { trpc } from '#ui/api/query-client.ts';
import type { ClusterMember } from '#ui/api/types.ts';
import { ErrorNotice, Notice } from '#ui/components/notice.tsx';
import { BodyText } from '#ui/components/text.tsx';

export function KeyLossNotice({ members }: { members: readonly ClusterMember[] }) {
  const { t } = useTranslation();
  const gateways = members.filter(({ role }) => role !== 'witness');
  const { data, error } = useQuery(
    trpc.cluster.keyLoss.queryOptions(
      { members: gateways.map(({ node }) => node) },
      { enabled: gateways.length > 0, gcTime: 0 },
    ),
  );
  if (!data?.hasKeys) return <ErrorNotice error={error} />;
  const names = gateways.map(({ name }) => name).join(', ');
  return (
    <Stack gap="sm">
      {(['lost', 'sealed'] as const).map((kind) => {
        const { count, owners, moreOwners } = data[kind];
        const sentences = [
          owners.length > 0 && t('alarms.detail.owners', { names: owners.join(', ') }),
          moreOwners > 0 && t('alarms.detail.moreOwners', { count: moreOwners }),
          t(`cluster.keyLoss.${kind}Text`),
        ];
        return (
          count > 0 && (
            <Notice
              key={kind}
              tone={kind === 'lost' ? 'bad' : 'warn'}
              title={t('cluster.keyLoss.lost', { count, names })}
            >
              {sentences.filter(Boolean).join(' ')}
            </Notice>
          )
        );
      })}
      <BodyText>{t('cluster.keyLoss.keep', { names })}</BodyText>
    </Stack>
  );
}
