/** The searchable list of all keys and certificates (own, partner and CA), with import and export. */

import { Button } from '@mantine/core';
import { useDisclosure } from '@mantine/hooks';
import { IconCertificate, IconDownload, IconUpload } from '@tabler/icons-react';
import { getRouteApi } from '@tanstack/react-router';
import type { TFunction } from 'i18next';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { INPUTS } from '#ui/api/input-bounds.ts';
import { viewedNowMs } from '#ui/api/past.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { CertificateRow } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { actionProps, RowButton } from '#ui/components/buttons.tsx';
import { saveFile } from '#ui/components/files.ts';
import { Time } from '#ui/components/format.tsx';
import { EmptyList, PageHeader } from '#ui/components/layout.tsx';
import { ButtonLink, certificateLink, TextLink } from '#ui/components/links.tsx';
import type { Column } from '#ui/components/list-view.ts';
import { PagedTable } from '#ui/components/lists.tsx';
import { TableFilter } from '#ui/components/table-controls.tsx';
import { toastError } from '#ui/components/toast.tsx';
import { useAction } from '#ui/components/use-action.ts';
import { useRestoredState } from '#ui/components/use-restored-state.ts';
import { shortName } from '../certificate-text.ts';
import { ImportDialog } from '../import-dialog.tsx';
import { PendingNotice } from '../trust-notices.tsx';
import { CertificateState, getCertificateState } from './certificate-state.tsx';
import { SelectionActions } from './selection-actions.tsx';

const KINDS = INPUTS.certificates.list.kind;
const TECHNOLOGIES = INPUTS.certificates.list.technology;
const route = getRouteApi('/certificates');

export function CertificatesPage() {
  const { t } = useTranslation();
  const can = useCan();
  const search = route.useSearch();
  const navigate = route.useNavigate();
  const [importing, { open, close }] = useDisclosure(false);
  const [selectedTechnology, setTechnology] = useRestoredState('technology', '');
  const kind = KINDS.find((candidate) => candidate === search.kind) ?? null;
  const technology = TECHNOLOGIES.find((candidate) => candidate === selectedTechnology) ?? null;
  const setInUrl = (name: 'search' | 'kind', value: string): void =>
    void navigate({ search: (previous) => ({ ...previous, [name]: value || undefined }), replace: true });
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
      <PendingNotice />
      <PagedTable
        name={t('certificates.title')}
        placeholder={t('certificates.placeholder')}
        initialSearch={search.search}
        onSearch={(value) => setInUrl('search', value)}
        pageQuery={(request) => trpc.certificates.list.queryOptions({ ...request, kind, technology })}
        isPending={(row) => row.isBeingChecked === true}
        columns={certificateColumns(t)}
        rowKey={(row) => row.id}
        rowLabel={createRowLabeller(t)}
        bulkActions={(rows, clear) => (
          <SelectionActions rows={rows} getName={createRowLabeller(t)} onDone={clear} />
        )}
        toolbar={
          <>
            <TableFilter
              label={t('certificate.kind')}
              choices={KINDS.map((value) => ({ value, label: t(`certificateKind.${value}`) }))}
              value={kind ?? ''}
              onChange={(value) => setInUrl('kind', value)}
            />
            <TableFilter
              label={t('certificate.technology')}
              choices={TECHNOLOGIES.map((value) => ({ value, label: t(`technology.${value}`) }))}
              value={technology ?? ''}
              onChange={setTechnology}
            />
            {(kind === 'own' || kind === 'partner') &&
              technology === null &&
              can('certificates.exportMany') && <BulkExport kind={kind} search={search.search ?? ''} />}
          </>
        }
        empty={
          kind === null && technology === null ? (
            <EmptyList
              icon={IconCertificate}
              topic="certificates.none"
              action={can('certificates.import') ? importButton : undefined}
            />
          ) : undefined
        }
      />
      <ImportDialog opened={importing} onClose={close} />
    </>
  );
}

/** Exports all search results as one file. */
function BulkExport({ kind, search }: { kind: 'own' | 'partner'; search: string }) {
  const { t } = useTranslation();
  const download = useAction(() =>
    api.certificates.exportMany.query({ kind, search }).then(saveFile, toastError),
  );
  return (
    <RowButton leftSection={<IconDownload size={16} aria-hidden />} {...actionProps(download)}>
      {t('export.many')}
    </RowButton>
  );
}

const ownerLabel = (row: CertificateRow): string => row.addresses[0] ?? shortName(row.name);

/** One user has several certificates and keys, which differ in their type and usage. */
const typeLabel = (row: CertificateRow, t: TFunction): string =>
  row.kind === 'authority' ? t('certificateType.authority') : t(`certificateType.${row.technology}`);
const usageLabel = (row: CertificateRow, t: TFunction): string =>
  row.usage.map((usage) => t(`usage.${usage}`)).join(', ');
const createRowLabeller = (t: TFunction) => (row: CertificateRow) =>
  [ownerLabel(row), typeLabel(row, t), usageLabel(row, t)].filter(Boolean).join(', ');

const certificateColumns = (t: TFunction): Column<CertificateRow>[] => [
  {
    label: t('certificates.issuedTo'),
    value: (row) => row.addresses.join(' ') || row.name,
    order: 'address',
    fit: 'truncate',
    render: (row) => <TextLink {...certificateLink(row.id)}>{ownerLabel(row)}</TextLink>,
  },
  { label: t('list.name'), value: (row) => row.name, hidden: true },
  {
    label: t('certificate.technology'),
    value: (row) => typeLabel(row, t),
    order: 'technology',
    fit: 'nowrap',
  },
  { label: t('certificate.usage'), value: (row) => usageLabel(row, t), fit: 'nowrap' },
  {
    label: t('certificate.kind'),
    value: (row) => t(`certificateKind.${row.kind}`),
    order: 'kind',
    fit: 'nowrap',
  },
  { label: t('certificate.algorithm'), value: (row) => row.algorithm, hidden: true },
  {
    label: t('list.issuer'),
    value: (row) => row.issuer,
    order: 'issuer',
    fit: 'truncate',
    width: '16%',
    render: (row) => shortName(row.issuer),
  },
  {
    label: t('certificate.until'),
    value: (row) => row.notAfterMs,
    isTime: true,
    order: 'notAfterMs',
    render: ({ notAfterMs }) =>
      notAfterMs === null ? t('certificates.noEnd') : <Time atMs={notAfterMs} dateOnly />,
  },
  {
    label: t('list.state'),
    value: (row) => t(`certificateState.${getCertificateState(row, viewedNowMs())}`),
    render: (row) => <CertificateState row={row} />,
  },
  { label: t('list.id'), value: (row) => row.id, hidden: true },
];
