/** The sections that the pages of users and domains share. Each is shown only to roles that may read it. */

import { useQuery } from '@tanstack/react-query';
import { useNavigate } from '@tanstack/react-router';
import type { TFunction } from 'i18next';
import type { ReactNode } from 'react';
import { useTranslation } from 'react-i18next';
import { viewedNowMs } from '#ui/api/past.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { CertificateRow } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { formatDate } from '#ui/components/format.tsx';
import { Surface } from '#ui/components/layout.tsx';
import { certificateLink } from '#ui/components/links.tsx';
import type { Column } from '#ui/components/list-view.ts';
import { DataTable } from '#ui/components/lists.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { Hint } from '#ui/components/text.tsx';
import { HistoryTable } from '#ui/pages/audit-log/history-table.tsx';
import { shortName } from '#ui/pages/certificates/certificate-text.ts';
import { CertificateState, getCertificateState } from '#ui/pages/certificates/list/certificate-state.tsx';
import { RecentMessages } from '#ui/pages/messages/recent-messages.tsx';

const CHECKING_POLL_MS = 2_000;

interface KeysProps {
  /** An address or a domain. */
  readonly owner: string;
  readonly title: string;
  readonly emptyText: string;
  readonly aside?: ReactNode;
}

export function KeysSection({ owner, title, emptyText, aside }: KeysProps) {
  const { t } = useTranslation();
  const navigate = useNavigate();
  const query = useQuery(
    trpc.certificates.of.queryOptions(
      { owner },
      {
        refetchInterval: ({ state }) =>
          state.data?.some((row) => row.isBeingChecked) === true && CHECKING_POLL_MS,
      },
    ),
  );
  return (
    <Surface title={title} aside={aside} flush>
      <QueryResult query={query}>
        {(rows) => (
          <DataTable
            bare
            name={title}
            rows={rows}
            columns={keyColumns(t)}
            rowKey={(row) => row.id}
            onOpen={(row) => void navigate(certificateLink(row.id))}
            empty={
              <Hint px="md" pb="md">
                {emptyText}
              </Hint>
            }
          />
        )}
      </QueryResult>
    </Surface>
  );
}

const keyColumns = (t: TFunction): Column<CertificateRow>[] => [
  {
    label: t('person.key.type'),
    value: (row) => t(`technology.${row.technology}`),
    fit: 'nowrap',
  },
  { label: t('list.name'), value: (row) => shortName(row.name) },
  {
    label: t('person.key.usage'),
    value: (row) => row.usage.map((usage) => t(`person.key.${usage}`)).join(', '),
  },
  { label: t('list.issuer'), value: (row) => shortName(row.issuer) },
  {
    label: t('person.key.expires'),
    value: (row) => row.notAfterMs,
    render: (row) => (row.notAfterMs === null ? t('person.key.never') : formatDate(row.notAfterMs)),
    isTime: true,
  },
  {
    label: t('list.state'),
    value: (row) => t(`certificateState.${getCertificateState(row, viewedNowMs())}`),
    render: (row) => <CertificateState row={row} />,
  },
];

export function ActivitySections({ kind, id }: { kind: 'person' | 'domain'; id: string }) {
  const can = useCan();
  const { t } = useTranslation();
  return (
    <>
      {can('mails.list') && (
        <Surface title={t('person.messages')} flush>
          <RecentMessages address={kind === 'domain' ? `@${id}` : id} />
        </Surface>
      )}
      {can('audit.history') && <HistoryTable subject={{ of: kind, id }} title={t('person.history')} />}
    </>
  );
}
