/** The audit log: a read-only view of who changed what, when and why. */

import { Box, SegmentedControl, TextInput } from '@mantine/core';
import { useDebouncedValue } from '@mantine/hooks';
import { IconBook2 } from '@tabler/icons-react';
import { keepPreviousData, useInfiniteQuery } from '@tanstack/react-query';
import { getRouteApi } from '@tanstack/react-router';
import type { TFunction } from 'i18next';
import { useEffect, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { INPUTS } from '#ui/api/input-bounds.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { AuditRow } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { SecondaryButton } from '#ui/components/buttons.tsx';
import { ExportButton } from '#ui/components/export-button.tsx';
import { ReasonButton } from '#ui/components/form-dialog.tsx';
import { EmptyState, PageHeader, Surface } from '#ui/components/layout.tsx';
import { fetchByCursor } from '#ui/components/list-view.ts';
import { MoreButton, TableFilter, TableSearch } from '#ui/components/lists.tsx';
import { ErrorNotice } from '#ui/components/notice.tsx';
import { LoadingSkeleton } from '#ui/components/query-result.tsx';
import { Table } from '#ui/components/table.tsx';
import { Hint } from '#ui/components/text.tsx';
import { fromWallTime } from '#ui/components/time-zone.ts';
import { type Form, useForm } from '#ui/components/use-form.ts';
import { EventPanel, eventColumns } from './event-table.tsx';
import { describeMissing, MissingEventsNotice } from './missing-events.tsx';
import { SigningKeysButton } from './signing-keys.tsx';

const DEBOUNCE_MS = 250;
const PAGE_ROWS = 50;
const PAGE_REQUESTS_MAX = 10; // Each request scans only a part of a long log.
const RESPONSE_ROWS_MAX = INPUTS.audit.events.limit.max;
const EXPORT_RESPONSES_MAX = 100; // Limits the wait to a few seconds.
const KINDS_MAX = 60; // As many as fit in a request URL. Only a search for one or two letters matches more.
const VIEWS = ['changes', 'sign-ins', 'searches', 'system', 'all'] as const;
const route = getRouteApi('/log');

type Filters = Record<'show' | 'search' | 'actor' | 'kind' | 'from' | 'to', string>;
type EventNames = readonly (readonly [kind: string, name: string])[];
type Criteria = ReturnType<typeof buildQuery>;

/** Unless a view was chosen, a search covers all events, so that it does not silently miss one. */
const resolveView = ({ show, search, actor, kind }: Filters): (typeof VIEWS)[number] =>
  VIEWS.find((view) => view === show) ?? (`${search}${actor}${kind}`.trim() === '' ? 'changes' : 'all');

const toValidTime = (atMs: number): number | null => (atMs >= 0 ? atMs : null);

/** The server knows events only by kind, so the UI adds the kinds whose translated names match the search. */
function buildQuery(filters: Filters, names: EventNames) {
  const { search, actor, kind, from, to } = filters;
  const needle = search.trim().toLowerCase();
  const matches = needle === '' ? [] : names.filter(([, name]) => name.toLowerCase().includes(needle));
  const view = resolveView(filters);
  return {
    search,
    actor,
    kind,
    orKinds: matches.slice(0, KINDS_MAX).map(([eventKind]) => eventKind),
    category: view === 'all' ? undefined : view,
    fromMs: toValidTime(fromWallTime(from)),
    toMs: toValidTime(fromWallTime(`${to}T23:59:59.999`)),
  };
}

/** Keeps scanning until the page is full, because a few changes can lie among many system events. */
async function fetchPage(criteria: Criteria, before: string | null, signal: AbortSignal) {
  const rows: AuditRow[] = [];
  let next = before;
  for (let requests = 0; requests < PAGE_REQUESTS_MAX && !signal.aborted; requests += 1) {
    const page = await api.audit.events.query({ ...criteria, before: next, limit: PAGE_ROWS - rows.length });
    rows.push(...page.rows);
    next = page.next;
    if (next === null || rows.length >= PAGE_ROWS) break;
  }
  return { rows, next };
}

async function fetchAllRows(t: TFunction, criteria: Criteria, canSeeMissing: boolean) {
  const missing = canSeeMissing ? await api.logExport.missing.query() : [];
  const warnings = missing.map((item) => describeMissing(t, item));
  return fetchByCursor(
    async (before) => ({
      ...(await api.audit.events.query({ ...criteria, before, limit: RESPONSE_ROWS_MAX })),
      warnings,
    }),
    EXPORT_RESPONSES_MAX,
  );
}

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
        <Events criteria={buildQuery(filters, names)} />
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
            rows={() => fetchAllRows(t, criteria, can('logExport.missing'))}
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

async function downloadLog(reason: string): Promise<void> {
  const link = document.createElement('a');
  link.href = (await api.logExport.begin.mutate({ reason })).path;
  link.download = '';
  link.click();
}

/** Exports the whole log as a signed file. The browser downloads it directly, so it can be of any size. */
function LogExportButton() {
  const { t } = useTranslation();
  const can = useCan();
  if (!can('logExport.begin')) return null;
  return (
    <ReasonButton
      button={<SecondaryButton>{t('logExport.action')}</SecondaryButton>}
      title={t('logExport.action')}
      explanation={t('logExport.text')}
      action={t('logExport.download')}
      needsReason={false}
      onConfirm={downloadLog}
    />
  );
}
