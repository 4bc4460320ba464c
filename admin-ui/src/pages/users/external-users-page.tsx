/** The external users for whom the gateway holds keys, PDF passwords or a webmail account. */

import { IconAddressBook } from '@tabler/icons-react';
import { getRouteApi, useNavigate } from '@tanstack/react-router';
import { useTranslation } from 'react-i18next';
import { trpc } from '#ui/api/query-client.ts';
import type { ExternalUserRow } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { DomainLink } from '#ui/components/address-link.tsx';
import { EmptyList, PageHeader } from '#ui/components/layout.tsx';
import type { Column } from '#ui/components/list-view.ts';
import { PagedTable } from '#ui/components/lists.tsx';
import { TableFilter } from '#ui/components/table-controls.tsx';
import { useRestoredState } from '#ui/components/use-restored-state.ts';
import { AccountState } from '#ui/pages/webmail/accounts-tab.tsx';
import { LookUpButton } from './look-up-button.tsx';

const route = getRouteApi('/external-users');

const SOURCES = [
  { name: 'smime', requires: 'certificates.list' },
  { name: 'openpgp', requires: 'certificates.list' },
  { name: 'pdf', requires: 'pdf.pairs' },
  { name: 'webmail', requires: 'webmail.accounts' },
] as const;

const getDomain = ({ address }: ExternalUserRow): string => address.slice(address.lastIndexOf('@') + 1);

export function ExternalUsersPage() {
  const { t } = useTranslation();
  const can = useCan();
  const navigate = useNavigate();
  const { search } = route.useSearch();
  const [filter, setFilter] = useRestoredState('filter', '');
  const sources = SOURCES.filter(({ requires }) => can(requires)).map(({ name }) => name);
  const sourceFilter = sources.find((name) => name === filter) ?? null;
  const sourceColumn = (name: (typeof sources)[number]): Column<ExternalUserRow> => ({
    label: t(`externalUsers.source.${name}`),
    order: name,
    ...(name === 'webmail'
      ? {
          value: ({ webmail }) => webmail && t(`webmail.state.${webmail}`),
          render: ({ webmail }) => webmail && <AccountState state={webmail} />,
        }
      : { value: (row) => row[name] || null, fit: 'number' }),
  });
  return (
    <>
      <PageHeader
        title={t('externalUsers.title')}
        lead={t('externalUsers.lead')}
        actions={<LookUpButton kind="address" />}
      />
      <PagedTable
        key={search}
        name={t('externalUsers.title')}
        placeholder={t('externalUsers.placeholder')}
        initialSearch={search}
        pageQuery={(request) => trpc.externalUsers.list.queryOptions({ ...request, having: sourceFilter })}
        columns={[
          { label: t('list.address'), value: (row) => row.address, order: 'address' },
          {
            label: t('list.domain'),
            value: getDomain,
            render: (row) => <DomainLink domain={getDomain(row)} />,
          },
          ...sources.map(sourceColumn),
        ]}
        rowKey={(row) => row.address}
        onOpen={({ address }) => void navigate({ to: '/external-users/$address', params: { address } })}
        toolbar={
          <TableFilter
            label={t('externalUsers.having')}
            choices={sources.map((value) => ({ value, label: t(`externalUsers.source.${value}`) }))}
            value={filter}
            onChange={setFilter}
          />
        }
        empty={
          sourceFilter === null ? <EmptyList icon={IconAddressBook} topic="externalUsers.none" /> : undefined
        }
      />
    </>
  );
}
