/**
 * The delivery queues of all gateways, by domain and by message. In the API, `stop` puts a message on hold, `giveBack` bounces it,
 * and `silent` lists unreachable gateways.
 */

import { Group, Select, SimpleGrid, Stack, TextInput } from '@mantine/core';
import { useDebouncedValue } from '@mantine/hooks';
import { IconMailCheck } from '@tabler/icons-react';
import { Link, useSearch } from '@tanstack/react-router';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import type { QueuedList, QueuedRow, RouteExplanation } from '../../../api/types.ts';
import { useCan } from '../../../auth/use-session.ts';
import { RowButton, SecondaryButton } from '../../../components/buttons.tsx';
import { BounceTextField, SearchField, SortSelect } from '../../../components/fields.tsx';
import { dialogTexts, ReasonDialog } from '../../../components/form-dialog.tsx';
import { RelativeTime } from '../../../components/format.tsx';
import { InlineForm } from '../../../components/forms.tsx';
import { Card, EmptyState, PageHeader, Surface } from '../../../components/layout.tsx';
import type { Column } from '../../../components/list-view.ts';
import { ListCard } from '../../../components/lists.tsx';
import { ErrorNotice, Notice } from '../../../components/notice.tsx';
import { QueryResult } from '../../../components/query-result.tsx';
import { Caption, Hint, RowTitle } from '../../../components/text.tsx';
import { toast } from '../../../components/toast.tsx';
import { useAction } from '../../../components/use-action.ts';
import { useForm } from '../../../components/use-form.ts';
import { CursorList, type CursorPages, GapNotices, useCursorPages } from '../../messages/cursor-list.tsx';
import { EnvelopeLines, messageColumns } from '../../messages/message-row.tsx';
import { QueuedActions } from '../../messages/queued-actions.tsx';
import '../../messages/messages.css';

const DEBOUNCE_MS = 250;
const NO_FILTERS = { search: '', domain: '', state: '', order: '' };

type Order = Parameters<typeof api.queue.queuedEverywhere.query>[0]['order'];

export function QueuePage() {
  const { t } = useTranslation();
  const { search = '', state } = useSearch({ from: '/mail-flow/queue' });
  const form = useForm({ ...NO_FILTERS, search, state: state === 'stopped' ? state : '' });
  const [filters] = useDebouncedValue(form.values, DEBOUNCE_MS);
  const { query, pages } = useCursorPages(['queue', filters], (page) =>
    api.queue.queuedEverywhere.query({
      ...page,
      search: filters.search,
      domain: filters.domain.trim(),
      state: (filters.state || null) as 'waiting' | 'stopped' | null,
      order: (filters.order || undefined) as Order,
    }),
  );
  const columns: Column<QueuedRow>[] = [
    ...messageColumns(t, 'queuedAtMs'),
    { label: t('list.answer'), value: (row) => row.lastAnswer, order: 'lastAnswer' },
  ];
  return (
    <>
      <PageHeader title={t('queue.title')} lead={t('queue.lead')} />
      <SimpleGrid cols={{ base: 1, xs: 2, md: 4 }} spacing="md">
        <SearchField placeholder={t('queue.placeholder')} {...form.field('search')} />
        <TextInput label={t('queue.domain')} placeholder="example.org" {...form.field('domain')} />
        <Select
          allowDeselect
          label={t('queue.state')}
          value={form.values.state}
          onChange={(state) => form.setValues({ state: state ?? '' })}
          data={[
            { value: '', label: t('mails.every') },
            { value: 'waiting', label: t('queue.waiting') },
            { value: 'stopped', label: t('queue.stopped') },
          ]}
        />
        <SortSelect columns={columns} {...form.field('order')} />
      </SimpleGrid>
      <QueryResult query={query}>{(list) => <Lists {...{ list, pages, columns }} />}</QueryResult>
      <RouteCard />
    </>
  );
}

interface ListsProps {
  readonly list: QueuedList;
  readonly pages: CursorPages<QueuedRow>;
  readonly columns: readonly Column<QueuedRow>[];
}

function Lists({ list, pages, columns }: ListsProps) {
  const { t } = useTranslation();
  return (
    <Stack gap="md">
      <GapNotices list={list} />
      {list.fresh > 0 && <Notice tone="calm">{t('queue.fresh', { count: list.fresh })}</Notice>}
      {list.total === 0 ? (
        <Surface>
          <EmptyState icon={<IconMailCheck />} title={t('queue.none')}>
            {t('queue.noneText')}
          </EmptyState>
        </Surface>
      ) : (
        <>
          <ListCard
            title={t('queue.domains')}
            rows={list.domains}
            truncationNote={list.hasMoreDomains && t('queue.moreDomains')}
            columns={[
              { label: t('list.domain'), value: (row) => row.domain },
              { label: t('mails.nav'), value: (row) => row.mails },
              { label: t('list.since'), value: (row) => row.oldestMs, isTime: true },
              { label: t('list.answer'), value: (row) => row.lastAnswer },
            ]}
            renderRow={(row) => <DomainItem key={row.domain} row={row} />}
          />
          <Surface title={t('mails.nav')} flush>
            <CursorList
              name={t('queue.title')}
              {...{ list, pages, columns }}
              renderRow={(row) => <MessageItem key={`${row.gateway} ${row.queueId}`} row={row} />}
            />
          </Surface>
        </>
      )}
    </Stack>
  );
}

function DomainItem({ row }: { row: QueuedList['domains'][number] }) {
  const { t } = useTranslation();
  const stopped = row.stopped > 0 ? ` · ${t('queue.ofThemStopped', { count: row.stopped })}` : '';
  return (
    <div className="sg-row">
      <Group justify="space-between" gap="xs">
        <RowTitle long>{row.domain}</RowTitle>
        <Caption>
          {t('queue.count', { count: row.mails })}
          {stopped} · <RelativeTime atMs={row.oldestMs} />
        </Caption>
      </Group>
      <Caption long>{row.lastAnswer}</Caption>
      <DomainActions domain={row.domain} hasStopped={row.stopped > 0} />
    </div>
  );
}

function MessageItem({ row }: { row: QueuedRow }) {
  const { t } = useTranslation();
  const state = row.nextAttemptMs === null ? t('queue.stopped') : '';
  const link = (className: string) => (
    <Link to="/mails/$spoolId" params={{ spoolId: row.spoolId }} className={className}>
      <EnvelopeLines sender={row.sender} recipients={row.waiting} atMs={row.queuedAtMs} />
      <Caption long>{[state, row.lastAnswer, row.gateway].filter(Boolean).join(' · ')}</Caption>
    </Link>
  );
  if (!row.isUnprocessed) return link('sg-row sg-row-link');
  // The message's trace has no queue entry yet, so its own page cannot offer these actions.
  return (
    <div className="sg-row">
      {link('sg-row-link')}
      <QueuedActions queueId={row.queueId} last={row.nextAttemptMs === null ? 'stopped' : 'deferred'} />
    </div>
  );
}

const ACTIONS = ['retry', 'stop', 'resume', 'giveBack', 'remove'] as const;
type ActionName = (typeof ACTIONS)[number];

/** The actions on all queued mail for a domain, across all gateways. */
function DomainActions({ domain, hasStopped }: { domain: string; hasStopped: boolean }) {
  const { t } = useTranslation();
  const can = useCan();
  const [action, setAction] = useState<ActionName | null>(null);
  const form = useForm({ text: '' });
  if (!can('queue.applyToDomain')) return null;
  const dialogAction = action ?? 'retry';
  const perform = async (reason: string): Promise<void> => {
    const result = await api.queue.applyToDomain.mutate({
      act: dialogAction,
      domain,
      reason,
      text: form.values.text,
    });
    const { done = 0, ...others } = result.messages;
    const warnings = [
      ...Object.entries(others).map(([outcome, count]) => t(`queue.outcome.${outcome}`, { count })),
      ...(['silent', 'unconfirmed'] as const).flatMap((gap) =>
        result[gap].length > 0 ? [t(`queue.outcome.${gap}`, { names: result[gap].join(', ') })] : [],
      ),
    ];
    if (done > 0) toast(t(`queue.act.${dialogAction}.done`, { domain, count: done }));
    if (warnings.length > 0) toast(warnings.join(' '), 'warn');
    else if (done === 0) toast(t('queue.outcome.none'), 'warn');
  };
  return (
    <Group gap="xs" mt="xs">
      {ACTIONS.filter((one) => one !== 'resume' || hasStopped).map((one) => (
        <RowButton key={one} onClick={() => setAction(one)}>
          {t(`queue.act.${one}.action`)}
        </RowButton>
      ))}
      <ReasonDialog
        opened={action !== null}
        {...dialogTexts(t, `queue.act.${dialogAction}`, { domain })}
        dangerous={dialogAction === 'remove' || dialogAction === 'giveBack'}
        onClose={() => setAction(null)}
        onConfirm={perform}
        invalidates={[['queue']]}
      >
        {dialogAction === 'giveBack' && <BounceTextField {...form.field('text')} />}
      </ReasonDialog>
    </Group>
  );
}

/** Looks up the route for an address in the mailer table of the gateway that serves the UI. */
function RouteCard() {
  const { t } = useTranslation();
  const form = useForm({ address: '' });
  const { address } = form.values;
  const lookup = useAction(() => api.queue.explainRoute.query({ address: address.trim() }));
  return (
    <Card title={t('route.title')}>
      <InlineForm onSubmit={form.onSubmit(() => lookup.mutate())}>
        <TextInput label={t('route.address')} placeholder="jo@example.org" {...form.field('address')} />
        <SecondaryButton type="submit" disabled={!address.includes('@')} loading={lookup.isPending}>
          {t('route.ask')}
        </SecondaryButton>
      </InlineForm>
      <ErrorNotice error={lookup.error} />
      {lookup.data && <RouteResult route={lookup.data} />}
    </Card>
  );
}

function RouteResult({ route }: { route: RouteExplanation }) {
  const { t } = useTranslation();
  const hops = route.hops.map(({ host, mx, port }) =>
    mx === null ? `${host}:${port}` : t('route.mx', { domain: mx }),
  );
  return (
    <div role="status">
      <RowTitle long>
        {route.address} → {hops.join(t(route.takeTurns ? 'route.and' : 'route.else'))}
      </RowTitle>
      <Hint>
        {route.row === null ? t('route.dns') : t('route.row', { row: route.row, pattern: route.pattern })}{' '}
        TLS: {route.tls}.
      </Hint>
    </div>
  );
}
