/** The CAs whose certificates count as proof of identity: pending, private and public ones. */
import { Group, Stack } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import type { PrivateAuthority } from '../../../api/types.ts';
import { useCan } from '../../../auth/use-session.ts';
import { AddButton } from '../../../components/buttons.tsx';
import { formatDate } from '../../../components/format.tsx';
import { PageHeader } from '../../../components/layout.tsx';
import { certificateLink, TextLink } from '../../../components/links.tsx';
import { ListCard } from '../../../components/lists.tsx';
import { QueryResult } from '../../../components/query-result.tsx';
import { Caption, Hint, StatusBadge } from '../../../components/text.tsx';
import { shortName } from '../certificate-text.ts';
import { ImportDialog } from '../import-dialog.tsx';
import { TrustButton } from '../trust-button.tsx';
import { privateCasQuery, publicRootsQuery } from '../trust-queries.ts';
import { PublicRootsCard, STATE_TONES } from './public-roots-card.tsx';
import { HistoryCard } from './root-updates.tsx';
import { UndecidedCard } from './undecided-card.tsx';

export function TrustedPage() {
  const { t } = useTranslation();
  const can = useCan();
  const [isImporting, setImporting] = useState(false);
  const privateCas = useQuery(privateCasQuery);
  const publicRoots = useQuery(publicRootsQuery);
  return (
    <>
      <PageHeader
        title={t('certificates.tab.trusted')}
        lead={t('trustedCas.lead')}
        actions={
          can('certificates.import') && (
            <AddButton onClick={() => setImporting(true)}>{t('trustedCas.import')}</AddButton>
          )
        }
      />
      <Stack gap="lg">
        {can('authorities.undecided') && <UndecidedCard />}
        <QueryResult query={privateCas}>
          {(rows) => (
            <ListCard
              title={t('trustedCas.private')}
              rows={rows}
              columns={[
                { label: t('list.name'), value: (row) => row.name },
                { label: t('list.state'), value: (row) => t(`trustedCas.state.${row.state}`), filter: true },
                { label: t('list.until'), value: (row) => row.notAfterMs, isTime: true },
                { label: t('list.id'), value: (row) => row.id },
              ]}
              renderRow={(row) => <PrivateItem key={row.id} row={row} />}
              empty={
                <Hint px="md" pb="md">
                  {t('trustedCas.noPrivate')}
                </Hint>
              }
            />
          )}
        </QueryResult>
        <QueryResult query={publicRoots}>{(store) => <PublicRootsCard store={store} />}</QueryResult>
        <HistoryCard />
      </Stack>
      <ImportDialog opened={isImporting} onClose={() => setImporting(false)} />
    </>
  );
}

function PrivateItem({ row: { id, name, state, notAfterMs } }: { row: PrivateAuthority }) {
  const { t } = useTranslation();
  const canDecide = useCan()('certificates.setTrust') && state !== 'revoked' && state !== 'expired';
  const trust = state === 'trusted' ? 'distrusted' : 'trusted';
  return (
    <section className="sg-row" aria-label={name}>
      <Group justify="space-between" gap="xs">
        <TextLink fw={600} className="sg-long" {...certificateLink(id)}>
          {shortName(name)}
        </TextLink>
        <Group gap="xs">
          <StatusBadge tone={STATE_TONES[state]}>{t(`trustedCas.state.${state}`)}</StatusBadge>
          {canDecide && (
            <TrustButton key={trust} {...{ id, name, trust }} procedure={api.certificates.setTrust} />
          )}
        </Group>
      </Group>
      <Caption long>
        {name} · {t('certificates.until', { day: formatDate(notAfterMs) })}
      </Caption>
    </section>
  );
}
