/** The audit log: a read-only view of who changed what, when and why. */

import { Box, SegmentedControl, TextInput } from '@mantine/core';
import { useDebouncedValue } from '@mantine/hooks';
import { IconBook2 } from '@tabler/icons-react';
import { keepPreviousData, useInfiniteQuery } from '@tanstack/react-query';
import { getRouteApi } from '@tanstack/react-router';
import { useEffect, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { trpc } from '#ui/api/query-client.ts';
import type { AuditRow } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { ExportButton } from '#ui/components/export-button.tsx';
import { EmptyState, PageHeader, Surface } from '#ui/components/layout.tsx';
import { ErrorNotice } from '#ui/components/notice.tsx';
import { LoadingSkeleton } from '#ui/components/query-result.tsx';
import { Table } from '#ui/components/table.tsx';
import { MoreButton, TableFilter, TableSearch } from '#ui/components/table-controls.tsx';
import { Hint } from '#ui/components/text.tsx';
import { type Form, useForm } from '#ui/components/use-form.ts';
import {
  type Criteria,
  type EventNames,
  type Filters,
  fetchAllRows,
  fetchPage,
  resolveView,
  toCriteria,
  VIEWS,
} from './event-search.ts';
import { EventPanel, eventColumns } from './event-table.tsx';
import { LogExportButton } from './log-export-button.tsx';
import { MissingEventsNotice } from './missing-events.tsx';
import { SigningKeysButton } from './signing-keys.tsx';

const DEBOUNCE_MS = 250;
const route = getRouteApi('/log');

export function AuditLogPage() {
  const { t } = useTranslation();
  const urlFilters = route.useSearch();
  const navigate = route.useNavigate();
  const form = useForm<Filters>({
    show: '',
    search: '',
    actor: '',
    kind: '',
    from: '',
    to: '',
    ...urlFilters,
  });
  const [filters] = useDebouncedValue(form.values, DEBOUNCE_MS);
  useEffect(() => {
    const search = Object.fromEntries(Object.entries(filters).filter(([, value]) => value !== ''));
    void navigate({ search, replace: true, resetScroll: false });
  }, [filters, navigate]);
  const names = Object.entries(t('event', { returnObjects: true }) as Record<string, string>);
  return (
    <>
      <PageHeader
        title={t('log.title')}
        lead={t('log.lead')}
        actions={
          <>
            <SigningKeysButton />
            <LogExportButton />
          </>
        }
      />
      <MissingEventsNotice />
      <Surface flush>
        <FilterFields form={form} names={names} />
        <Events criteria={toCriteria(filters, names)} />
      </Surface>
    </>
  );
}

function Events({ criteria }: { criteria: Criteria }) {
  const { t } = useTranslation();
  const can = useCan();
  const [openRow, setOpenRow] = useState<AuditRow | null>(null);
  const query = useInfiniteQuery({
    queryKey: [...trpc.audit.events.pathKey(), criteria],
    queryFn: ({ pageParam, signal }) => fetchPage(criteria, pageParam, signal),
    initialPageParam: null as string | null,
    getNextPageParam: (last) => last.next,
    placeholderData: keepPreviousData,
  });
  const rows = query.data?.pages.flatMap((page) => page.rows) ?? [];
  const columns = eventColumns<AuditRow>(t);
  return (
    <>
      <ErrorNotice error={query.error} />
      {query.isLoading && <LoadingSkeleton />}
      <Table<AuditRow>
        name={t('log.title')}
        rows={rows}
        columns={columns}
        rowKey={(row) => row.position}
        openKey={openRow?.position}
        onOpen={setOpenRow}
      />
      {rows.length === 0 && query.isSuccess && (
        <EmptyState icon={<IconBook2 />} title={t('log.none.title')}>
          {t(query.hasNextPage ? 'log.none.further' : 'log.none.text')}
        </EmptyState>
      )}
      {(rows.length > 0 || query.hasNextPage) && (
        <div className="sg-table-bar">
          <Hint flex={1} aria-live="polite">
            {t(query.hasNextPage ? 'log.newest' : 'pager.total', { count: rows.length })}
          </Hint>
          <MoreButton label={t('log.older')} query={query} />
          <ExportButton
            key={JSON.stringify(criteria)}
            name={t('log.title')}
            columns={columns}
            rows={() => fetchAllRows(criteria, { canSeeMissing: can('logExport.missing') }, t)}
          />
        </div>
      )}
      {openRow && <EventPanel row={openRow} onClose={() => setOpenRow(null)} />}
    </>
  );
}

function FilterFields({ form, names }: { form: Form<Filters>; names: EventNames }) {
  const { t } = useTranslation();
  const kinds = names
    .map(([value, label]) => ({ value, label }))
    .sort((a, b) => a.label.localeCompare(b.label));
  return (
    <>
      <div className="sg-table-bar">
        <Box maw="100%" style={{ overflowX: 'auto' }}>
          <SegmentedControl
            size="xs"
            aria-label={t('log.show.label')}
            data={VIEWS.map((value) => ({ value, label: t(`log.show.${value}`) }))}
            value={resolveView(form.values)}
            onChange={(show) => form.setValues({ show })}
          />
        </Box>
        <TableSearch placeholder={t('log.placeholder')} {...form.field('search')} />
        <TableFilter label={t('log.column.event')} choices={kinds} {...form.field('kind')} />
      </div>
      <div className="sg-table-bar">
        <TextInput
          size="xs"
          label={t('log.actor')}
          placeholder={t('log.actorHint')}
          {...form.field('actor')}
        />
        <TextInput size="xs" type="date" label={t('log.from')} {...form.field('from')} />
        <TextInput size="xs" type="date" label={t('log.to')} {...form.field('to')} />
      </div>
    </>
  );
}
