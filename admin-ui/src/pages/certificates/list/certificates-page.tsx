/** The searchable list of all keys and certificates (own, partner and CA), with import and export. */

import { Button, Group, SegmentedControl, Stack } from '@mantine/core';
import { useDebouncedValue, useDisclosure } from '@mantine/hooks';
import { IconCertificate, IconDownload, IconUpload } from '@tabler/icons-react';
import { keepPreviousData, useQuery } from '@tanstack/react-query';
import { getRouteApi, Link } from '@tanstack/react-router';
import type { TFunction } from 'i18next';
import { useEffect, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import type { CertificateRow } from '../../../api/types.ts';
import { useCan } from '../../../auth/use-session.ts';
import { actionProps, SecondaryButton } from '../../../components/buttons.tsx';
import { ExportButton } from '../../../components/export-button.tsx';
import { SearchField, SortSelect } from '../../../components/fields.tsx';
import { saveFile } from '../../../components/files.ts';
import { formatDate } from '../../../components/format.tsx';
import { EmptyState, PageHeader, Surface } from '../../../components/layout.tsx';
import { ButtonLink, certificateLink } from '../../../components/links.tsx';
import { type Column, fetchAllPages } from '../../../components/list-view.ts';
import { Pager } from '../../../components/lists.tsx';
import { ErrorNotice } from '../../../components/notice.tsx';
import { QueryResult } from '../../../components/query-result.tsx';
import { BodyText, Caption, RowTitle } from '../../../components/text.tsx';
import { useAction } from '../../../components/use-action.ts';
import { shortName } from '../certificate-text.ts';
import { ImportDialog } from '../import-dialog.tsx';
import { CertificateState, stateOf } from './certificate-state.tsx';

const DEBOUNCE_MS = 250;
const PAGE_ROWS = 25;
const CHECKING_POLL_MS = 2_000; // While waiting for a CA's servers to respond.
const KINDS = ['', 'own', 'partner', 'authority'] as const;
const route = getRouteApi('/certificates');

export function CertificatesPage() {
  const { t } = useTranslation();
  const can = useCan();
  const search = route.useSearch();
  const navigate = route.useNavigate();
  const [searchInput, setSearchInput] = useState(search.search ?? '');
  const [debounced] = useDebouncedValue(searchInput, DEBOUNCE_MS);
  const [page, setPage] = useState(0);
  const [importing, { open, close }] = useDisclosure(false);
  const kind = KINDS.find((k) => k !== '' && k === search.kind) as CertificateRow['kind'] | undefined;
  useEffect(() => {
    setPage(0);
    void navigate({ search: (old) => ({ ...old, search: debounced || undefined }), replace: true });
  }, [debounced, navigate]);
  const [order, setOrder] = useState('');
  const fetchPage = (part: { page: number; pageRows: number }) =>
    api.certificates.list.query({
      search: debounced,
      kind: kind ?? null,
      ...(order !== '' && { order }),
      ...part,
    });
  const query = useQuery({
    queryKey: ['certificates', debounced, kind, order, page],
    queryFn: () => fetchPage({ page, pageRows: PAGE_ROWS }),
    placeholderData: keepPreviousData,
    refetchInterval: ({ state }) =>
      state.data?.rows.some((row) => row.isBeingChecked) ? CHECKING_POLL_MS : false,
  });
  const importButton = (
    <Button leftSection={<IconUpload size={16} aria-hidden />} onClick={open}>
      {t('certificates.import')}
    </Button>
  );
  return (
    <>
      <PageHeader
        title={t('certificates.title')}
        lead={t('certificates.lead')}
        actions={
          <>
            {can('certificates.recoverable') && (
              <ButtonLink variant="default" to="/certificates/recovery">
                {t('recovery.open')}
              </ButtonLink>
            )}
            {can('certificates.import') && importButton}
          </>
        }
      />
      <Group gap="sm" align="flex-end">
        <SearchField
          flex="3 1 220px"
          placeholder={t('certificates.placeholder')}
          value={searchInput}
          onChange={setSearchInput}
        />
        <SortSelect
          columns={certificateColumns(t)}
          value={order}
          onChange={(value) => {
            setOrder(value);
            setPage(0);
          }}
        />
      </Group>
      <div className="sg-scroll-x">
        <SegmentedControl
          aria-label={t('certificates.kindFilter')}
          value={kind ?? ''}
          onChange={(value) => {
            setPage(0);
            void navigate({ search: (old) => ({ ...old, kind: value || undefined }), replace: true });
          }}
          data={KINDS.map((k) => ({ value: k, label: t(`certificateKind.${k || 'every'}`) }))}
        />
      </div>
      <QueryResult query={query}>
        {({ rows, total }) => (
          <Stack gap="md">
            <Surface flush>
              {rows.map((row) => (
                <CertificateItem key={row.id} row={row} />
              ))}
              {rows.length === 0 && (
                <EmptyState
                  icon={<IconCertificate />}
                  title={t(debounced ? 'certificates.notFound.title' : 'certificates.none.title')}
                  action={can('certificates.import') ? importButton : undefined}
                >
                  {t(debounced ? 'certificates.notFound.text' : 'certificates.none.text')}
                </EmptyState>
              )}
            </Surface>
            <Group gap="sm">
              <Pager page={page} total={total} pageRows={PAGE_ROWS} onPage={setPage} />
              {total > 0 && (
                <ExportButton
                  name={t('certificates.title')}
                  columns={certificateColumns(t)}
                  rows={() => fetchAllPages(fetchPage)}
                />
              )}
            </Group>
            {total > 0 && (kind === 'own' || kind === 'partner') && (
              <BulkExport kind={kind} search={debounced} />
            )}
          </Stack>
        )}
      </QueryResult>
      <ImportDialog opened={importing} onClose={close} />
    </>
  );
}

function CertificateItem({ row }: { row: CertificateRow }) {
  const { t } = useTranslation();
  const title = row.addresses[0] ?? shortName(row.name);
  const subtitle = title.includes(shortName(row.name)) ? '' : shortName(row.name);
  const facts = [
    t(`certificateKind.${row.kind}`),
    t(`technology.${row.technology}`),
    row.algorithm,
    row.usage.map((use) => t(`usage.${use}`)).join(', '), // Empty for a server certificate.
    row.notAfterMs === null
      ? t('certificates.noEnd')
      : t('certificates.until', { day: formatDate(row.notAfterMs) }),
    row.kind === 'authority' ? '' : shortName(row.issuer),
  ];
  return (
    <Link {...certificateLink(row.id)} className="sg-row-link">
      <Group justify="space-between" gap="xs">
        <RowTitle long>{title}</RowTitle>
        <CertificateState row={row} />
      </Group>
      {subtitle !== '' && <BodyText truncate>{subtitle}</BodyText>}
      <Caption long>{facts.filter((text) => text !== '').join(' · ')}</Caption>
    </Link>
  );
}

/** Exports all search results as one file. */
function BulkExport({ kind, search }: { kind: 'own' | 'partner'; search: string }) {
  const { t } = useTranslation();
  const saving = useAction(async () => saveFile(await api.certificates.exportMany.query({ kind, search })));
  return (
    <>
      <ErrorNotice error={saving.error} />
      <Group>
        <SecondaryButton leftSection={<IconDownload size={16} aria-hidden />} {...actionProps(saving)}>
          {t('export.many')}
        </SecondaryButton>
      </Group>
    </>
  );
}

/** The columns by which the list is sorted and exported. */
const certificateColumns = (t: TFunction): Column<CertificateRow>[] => [
  { label: t('list.address'), value: (row) => row.addresses.join(' '), order: 'address' },
  { label: t('list.name'), value: (row) => row.name },
  {
    label: t('list.what'),
    value: (row) =>
      `${t(`certificateKind.${row.kind}`)}, ${t(`technology.${row.technology}`)}, ${row.algorithm}`,
  },
  { label: t('list.issuer'), value: (row) => row.issuer },
  { label: t('list.until'), value: (row) => row.notAfterMs, isTime: true, order: 'notAfterMs' },
  { label: t('list.state'), value: (row) => t(`certificateState.${stateOf(row, Date.now())}`) },
  { label: t('list.id'), value: (row) => row.id },
];
