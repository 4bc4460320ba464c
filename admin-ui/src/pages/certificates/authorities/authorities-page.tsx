/** The gateway's own CAs: the root, the issuing CAs below it, and their CRLs. */

import { Stack } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import type { TFunction } from 'i18next';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { CaRow } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { AddButton } from '#ui/components/buttons.tsx';
import { badgeColumn, dateColumn } from '#ui/components/columns.tsx';
import { dialogTexts, ReasonButton } from '#ui/components/form-dialog.tsx';
import { PageHeader } from '#ui/components/layout.tsx';
import { certificateLink, TextLink } from '#ui/components/links.tsx';
import type { Column } from '#ui/components/list-view.ts';
import { DataTable } from '#ui/components/lists.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import type { Tone } from '#ui/components/text.tsx';
import { shortName } from '../certificate-text.ts';
import { CompanyRootCard } from './company-root-card.tsx';
import { DomainKeysCard } from './domain-keys-card.tsx';
import { HsmKeysCard } from './hsm-keys-card.tsx';
import { IssuersCard } from './issuers-card.tsx';
import { OutstandingRevocations } from './outstanding-revocations.tsx';
import { ProfilesCard } from './profiles-card.tsx';
import { ReissueCard } from './reissue-card.tsx';
import { RootKeyCard } from './root-key-card.tsx';

export function AuthoritiesPage() {
  const { t } = useTranslation();
  const can = useCan();
  const query = useQuery(trpc.authorities.list.queryOptions());
  return (
    <>
      <PageHeader
        title={t('authorities.title')}
        lead={t('authorities.lead')}
        actions={
          can('authorities.createIssuing') && (
            <ReasonButton
              button={<AddButton>{t('authorities.make.action')}</AddButton>}
              {...dialogTexts(t, 'authorities.make')}
              onConfirm={(reason) => api.authorities.createIssuing.mutate({ reason })}
              success={t('authorities.make.done')}
              invalidates={[trpc.authorities]}
            />
          )
        }
      />
      <QueryResult query={query}>
        {(rows) => (
          <Stack gap="lg">
            <DataTable
              name={t('authorities.title')}
              rows={rows}
              columns={authorityColumns(t)}
              rowKey={(row) => row.certificate}
            />
            {can('domainKeys.list') && <DomainKeysCard />}
            <ProfilesCard />
            <IssuersCard />
            <OutstandingRevocations />
            <ReissueCard authorities={rows} />
            {can('residentKeys.read') && <HsmKeysCard />}
            {can('authorities.saveKey') && <RootKeyCard keyLocation={rows[0]?.key ?? 'here'} />}
            {can('authorities.requestAuthority') && <CompanyRootCard />}
          </Stack>
        )}
      </QueryResult>
    </>
  );
}

const authorityColumns = (t: TFunction): Column<CaRow>[] => [
  {
    label: t('list.name'),
    value: (row) => row.name,
    render: (row) => <TextLink {...certificateLink(row.certificate)}>{shortName(row.name)}</TextLink>,
  },
  {
    label: t('list.issuer'),
    value: (row) => (row.purpose === 'root' ? t('authorities.root') : shortName(row.issuer)),
    filter: true,
    fit: 'truncate',
    width: '14%',
  },
  dateColumn(t('certificate.until'), (row) => row.notAfterMs),
  { label: t('authorities.column.inUse'), value: (row) => row.inUse, fit: 'number' },
  { label: t('authorities.column.revoked'), value: (row) => row.list?.lines ?? null, fit: 'number' },
  dateColumn(t('authorities.column.crl'), (row) => (row.revoked ? null : (row.list?.nextUpdateMs ?? null))),
  badgeColumn(t('list.state'), (row) => t(`authorities.state.${authorityState(row)}`), authorityTone),
];

function authorityTone(row: CaRow): Tone {
  const state = authorityState(row);
  if (state === 'revoked' || state === 'lost') return 'bad';
  if (state === 'single') return 'warn';
  return state === 'rests' ? 'none' : 'good';
}

/** A key under `authorities.state`: `away` if the private key is offline, `rests` if the CA no longer issues. */
function authorityState({ revoked, key, hsmKey, issues, purpose }: CaRow): string {
  if (revoked) return 'revoked';
  if (hsmKey === 'lost' || hsmKey === 'loss-accepted') return 'lost';
  if (hsmKey === 'single') return 'single';
  if (key === 'away') return 'away';
  if (issues.length > 1) return 'all';
  return issues[0] ?? (purpose === 'root' ? 'root' : 'rests');
}
