/** The event log for people: who changed what, when and why; nothing in it can be changed. */
import { Group, NativeSelect, SimpleGrid, TextInput } from '@mantine/core';
import { useDebouncedValue } from '@mantine/hooks';
import { IconBook2 } from '@tabler/icons-react';
import { useInfiniteQuery } from '@tanstack/react-query';
import { getRouteApi } from '@tanstack/react-router';
import { useEffect } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import { followedRows } from '../../components/all-pages.ts';
import { Teaching } from '../../components/empty-state.tsx';
import { ExportButton } from '../../components/export-button.tsx';
import { MoreButton } from '../../components/more-button.tsx';
import { ErrorNotice } from '../../components/notice.tsx';
import { PageHead } from '../../components/page-head.tsx';
import { WaitingLines } from '../../components/query-result.tsx';
import { SearchField } from '../../components/search-field.tsx';
import { Surface } from '../../components/surface.tsx';
import type { Form } from '../../components/use-form.ts';
import { useForm } from '../../components/use-form.ts';
import { LogTabs } from './audit-log-tabs.tsx';
import { eventColumns } from './event-columns.ts';
import { EventLine } from './event-row.tsx';
import { LogExportCard } from './log-export-card.tsx';

const TYPING_MS = 250;
const PAGE_ROWS = 50;
const ANSWER_ROWS_MAX = 200; // The gateway gives no more at once.
const FILE_ANSWERS_MAX = 100; // Some seconds of waiting.
const KINDS_MAX = 60; // They fit into the address of a request; only a letter or two is in more names.
const route = getRouteApi('/log');

type Filters = Record<'search' | 'actor' | 'kind' | 'from' | 'to', string>;
type Names = readonly (readonly [kind: string, name: string])[];

function dayAsMs(day: string, time: string): number | null {
  const atMs = new Date(`${day}T${time}`).getTime();
  return atMs >= 0 ? atMs : null;
}

/** The gateway knows events by their kinds only, so the page tells it which of their names have the words. */
function questionOf({ search, actor, kind, from, to }: Filters, names: Names) {
  const words = search.trim().toLowerCase();
  const named = words === '' ? [] : names.filter(([, name]) => name.toLowerCase().includes(words));
  const orKinds = named.slice(0, KINDS_MAX).map(([one]) => one);
  return { search, orKinds, actor, kind, fromMs: dayAsMs(from, '00:00'), toMs: dayAsMs(to, '23:59:59.999') };
}

const allRows = (question: ReturnType<typeof questionOf>) =>
  followedRows(
    (before) => api.audit.events.query({ ...question, before, limit: ANSWER_ROWS_MAX }),
    FILE_ANSWERS_MAX,
  );

export function LogPage() {
  const { t, i18n } = useTranslation();
  const given = route.useSearch();
  const navigate = route.useNavigate();
  const form = useForm<Filters>({ search: '', actor: '', kind: '', from: '', to: '', ...given });
  const [filters] = useDebouncedValue(form.values, TYPING_MS);
  useEffect(() => {
    const search = Object.fromEntries(Object.entries(filters).filter(([, value]) => value !== ''));
    void navigate({ search, replace: true, resetScroll: false });
  }, [filters, navigate]);
  const names = Object.entries<string>(i18n.getResourceBundle(i18n.language, 'translation').event);
  const question = questionOf(filters, names);
  const query = useInfiniteQuery({
    queryKey: ['events', question],
    queryFn: ({ pageParam }) => api.audit.events.query({ ...question, before: pageParam, limit: PAGE_ROWS }),
    initialPageParam: null as string | null,
    getNextPageParam: (last) => last.next,
  });
  const rows = query.data?.pages.flatMap((page) => page.rows) ?? [];
  return (
    <>
      <PageHead title={t('log.title')} lead={t('log.lead')} />
      <LogTabs />
      <FilterFields form={form} names={names} />
      <ErrorNotice error={query.error} />
      <Surface flush>
        {query.isLoading && <WaitingLines />}
        {rows.map((row) => (
          <EventLine key={row.position} row={row} />
        ))}
        {rows.length > 0 && (
          <Group className="sg-row" py={6} justify="flex-end">
            <ExportButton
              key={JSON.stringify(filters)}
              name={t('log.title')}
              columns={eventColumns(t)}
              rows={() => allRows(question)}
            />
          </Group>
        )}
        {rows.length === 0 && query.isSuccess && (
          <Teaching icon={<IconBook2 />} title={t('log.none.title')}>
            {t(query.hasNextPage ? 'log.none.further' : 'log.none.text')}
          </Teaching>
        )}
      </Surface>
      <MoreButton label={t('log.older')} query={query} />
      <LogExportCard />
    </>
  );
}

function FilterFields({ form, names }: { form: Form<Filters>; names: Names }) {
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
