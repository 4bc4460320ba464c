/** The audit log: a read-only view of who changed what, when and why. */

import { Group, NativeSelect, SimpleGrid, TextInput } from '@mantine/core';
import { useDebouncedValue } from '@mantine/hooks';
import { IconBook2 } from '@tabler/icons-react';
import { useInfiniteQuery } from '@tanstack/react-query';
import { getRouteApi } from '@tanstack/react-router';
import { useEffect } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import { useCan } from '../../auth/use-session.ts';
import { SecondaryButton } from '../../components/buttons.tsx';
import { ExportButton } from '../../components/export-button.tsx';
import { SearchField } from '../../components/fields.tsx';
import { ReasonButton } from '../../components/form-dialog.tsx';
import { Card, EmptyState, PageHeader, Surface } from '../../components/layout.tsx';
import { fetchByCursor } from '../../components/list-view.ts';
import { MoreButton } from '../../components/lists.tsx';
import { ErrorNotice } from '../../components/notice.tsx';
import { LoadingSkeleton } from '../../components/query-result.tsx';
import { Hint } from '../../components/text.tsx';
import { type Form, useForm } from '../../components/use-form.ts';
import { EventItem, eventColumns } from './event-row.tsx';

const DEBOUNCE_MS = 250;
const PAGE_ROWS = 50;
const RESPONSE_ROWS_MAX = 200; // The server's maximum page size.
const EXPORT_RESPONSES_MAX = 100; // Limits the wait to a few seconds.
const KINDS_MAX = 60; // As many as fit in a request URL. Only a search for one or two letters matches more.
const route = getRouteApi('/log');

type Filters = Record<'search' | 'actor' | 'kind' | 'from' | 'to', string>;
type EventNames = readonly (readonly [kind: string, name: string])[];

function dayAsMs(day: string, time: string): number | null {
  const atMs = new Date(`${day}T${time}`).getTime();
  return atMs >= 0 ? atMs : null;
}

/** The server knows events only by kind, so the UI adds the kinds whose translated names match the search. */
function buildQuery({ search, actor, kind, from, to }: Filters, names: EventNames) {
  const needle = search.trim().toLowerCase();
  const matches = needle === '' ? [] : names.filter(([, name]) => name.toLowerCase().includes(needle));
  const orKinds = matches.slice(0, KINDS_MAX).map(([one]) => one);
  return { search, orKinds, actor, kind, fromMs: dayAsMs(from, '00:00'), toMs: dayAsMs(to, '23:59:59.999') };
}

const allRows = (criteria: ReturnType<typeof buildQuery>) =>
  fetchByCursor(
    (before) => api.audit.events.query({ ...criteria, before, limit: RESPONSE_ROWS_MAX }),
    EXPORT_RESPONSES_MAX,
  );

export function AuditLogPage() {
  const { t, i18n } = useTranslation();
  const urlFilters = route.useSearch();
  const navigate = route.useNavigate();
  const form = useForm<Filters>({ search: '', actor: '', kind: '', from: '', to: '', ...urlFilters });
  const [filters] = useDebouncedValue(form.values, DEBOUNCE_MS);
  useEffect(() => {
    const search = Object.fromEntries(Object.entries(filters).filter(([, value]) => value !== ''));
    void navigate({ search, replace: true, resetScroll: false });
  }, [filters, navigate]);
  const names = Object.entries<string>(i18n.getResourceBundle(i18n.language, 'translation').event);
  const criteria = buildQuery(filters, names);
  const query = useInfiniteQuery({
    queryKey: ['events', criteria],
    queryFn: ({ pageParam }) => api.audit.events.query({ ...criteria, before: pageParam, limit: PAGE_ROWS }),
    initialPageParam: null as string | null,
    getNextPageParam: (last) => last.next,
  });
  const rows = query.data?.pages.flatMap((page) => page.rows) ?? [];
  return (
    <>
      <PageHeader title={t('log.title')} lead={t('log.lead')} />
      <FilterFields form={form} names={names} />
      <ErrorNotice error={query.error} />
      <Surface flush>
        {query.isLoading && <LoadingSkeleton />}
        {rows.map((row) => (
          <EventItem key={row.position} row={row} />
        ))}
        {rows.length > 0 && (
          <Group className="sg-row" py={6} justify="flex-end">
            <ExportButton
              key={JSON.stringify(filters)}
              name={t('log.title')}
              columns={eventColumns(t)}
              rows={() => allRows(criteria)}
            />
          </Group>
        )}
        {rows.length === 0 && query.isSuccess && (
          <EmptyState icon={<IconBook2 />} title={t('log.none.title')}>
            {t(query.hasNextPage ? 'log.none.further' : 'log.none.text')}
          </EmptyState>
        )}
      </Surface>
      <MoreButton label={t('log.older')} query={query} />
      <LogExportCard />
    </>
  );
}

function FilterFields({ form, names }: { form: Form<Filters>; names: EventNames }) {
  const { t } = useTranslation();
  const kinds = names
    .map(([value, label]) => ({ value, label }))
    .sort((a, b) => a.label.localeCompare(b.label));
  return (
    <SimpleGrid cols={{ base: 1, xs: 2, md: 3, lg: 5 }}>
      <SearchField placeholder={t('log.placeholder')} {...form.field('search')} />
      <NativeSelect
        label={t('log.column.event')}
        data={[{ value: '', label: t('list.all') }, ...kinds]}
        {...form.field('kind')}
      />
      <TextInput label={t('log.actor')} placeholder="operator/admin" {...form.field('actor')} />
      <TextInput type="date" label={t('log.from')} {...form.field('from')} />
      <TextInput type="date" label={t('log.to')} {...form.field('to')} />
    </SimpleGrid>
  );
}

async function download(reason: string): Promise<void> {
  const link = document.createElement('a');
  link.href = (await api.logExport.begin.mutate({ reason })).path;
  link.download = '';
  link.click();
}

/** Exports the whole log as a signed file. The browser downloads it directly, so it can be of any size. */
function LogExportCard() {
  const { t } = useTranslation();
  const can = useCan();
  if (!can('logExport.begin')) return null;
  return (
    <Card title={t('logExport.title')}>
      <Hint>{t('logExport.text')}</Hint>
      <Group>
        <ReasonButton
          button={<SecondaryButton>{t('logExport.action')}</SecondaryButton>}
          title={t('logExport.action')}
          explanation={t('logExport.ask')}
          action={t('logExport.download')}
          needsReason={false}
          onConfirm={download}
        />
      </Group>
    </Card>
  );
}
