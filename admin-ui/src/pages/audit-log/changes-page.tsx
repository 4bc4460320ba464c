/** The differences between two moments, with who made each change and why. */
import { Anchor, Box, Button, Group, SimpleGrid, Stack } from '@mantine/core';
import { IconHistory } from '@tabler/icons-react';
import { useQuery } from '@tanstack/react-query';
import { getRouteApi } from '@tanstack/react-router';
import { useRef, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import { urlAt } from '../../api/past.ts';
import { formatDateTime } from '../../components/format.tsx';
import { EmptyList, PageHeader } from '../../components/layout.tsx';
import type { Column } from '../../components/list-view.ts';
import { ListCard } from '../../components/lists.tsx';
import { Notice } from '../../components/notice.tsx';
import { PointInTimeFields, ReplayProgress } from '../../components/point-in-time.tsx';
import { QueryResult } from '../../components/query-result.tsx';
import { Caption, Hint, LongText, StatusBadge } from '../../components/text.tsx';
import { useForm } from '../../components/use-form.ts';
import { DraftDiff } from '../policy/draft-diff.tsx';
import '../policy/policy.css';

type Difference = Extract<Awaited<ReturnType<typeof api.audit.difference.query>>, { state: 'ready' }>;
type Row = Difference['rows'][number];

const RETRY_MS = 100; // The server already waits a second before it reports that it is still reading.
const TONES = { added: 'good', removed: 'bad', changed: 'warn' } as const;
const route = getRouteApi('/log/difference');

export function ChangesPage() {
  const { t } = useTranslation();
  const { from = '', to = '' } = route.useSearch();
  const [run, setRun] = useState(0);
  return (
    <>
      <PageHeader title={t('past.difference.title')} lead={t('past.difference.lead')} />
      <RangeForm key={`${from} ${to}`} from={from} to={to} onRefresh={() => setRun(run + 1)} />
      {from === '' ? (
        <EmptyList icon={IconHistory} topic="past.difference.choose" />
      ) : (
        <Comparison key={`${from} ${to} ${run}`} from={from} to={to || 'now'} />
      )}
    </>
  );
}

function RangeForm({ onRefresh, ...given }: { from: string; to: string; onRefresh(): void }) {
  const { t } = useTranslation();
  const navigate = route.useNavigate();
  const form = useForm(given);
  const { from, to } = form.values;
  const compare = form.onSubmit(() => {
    if (from === given.from && to === given.to)
      onRefresh(); // `now` has moved on.
    else void navigate({ search: { from, to: to || undefined } });
  });
  return (
    <form onSubmit={compare}>
      <SimpleGrid cols={{ base: 1, md: 2 }} spacing="xl" verticalSpacing="sm">
        <PointInTimeFields
          label={t('past.difference.from')}
          initial={from}
          onChange={form.field('from').onChange}
        />
        <PointInTimeFields
          label={t('past.difference.to')}
          initial={to}
          onChange={form.field('to').onChange}
        />
      </SimpleGrid>
      <Button type="submit" mt="sm" disabled={from === ''}>
        {t('past.difference.compare')}
      </Button>
    </form>
  );
}

function Comparison({ from, to }: { from: string; to: string }) {
  const until = useRef(to);
  const query = useQuery({
    queryKey: ['difference', from, to],
    async queryFn() {
      const result = await api.audit.difference.query({ from, to: until.current });
      until.current = result.until;
      return result;
    },
    staleTime: Infinity,
    refetchOnMount: 'always',
    refetchInterval: ({ state }) => state.data?.state === 'reading' && !state.error && RETRY_MS,
  });
  return (
    <QueryResult query={query}>
      {(result) =>
        result.state === 'ready' ? (
          <Differences result={result} />
        ) : (
          !query.error && <ReplayProgress {...result} />
        )
      }
    </QueryResult>
  );
}

function Differences({ result: { from, to, events, total, rows } }: { result: Difference }) {
  const { t } = useTranslation();
  const columns: Column<Row>[] = [
    { label: t('past.difference.section'), value: (row) => t(`past.section.${row.section}`), filter: true },
    { label: t('log.column.about'), value: (row) => `${row.name} ${row.id}`.trim() },
    { label: t('past.difference.kind'), value: (row) => t(`past.kind.${row.kind}`), filter: true },
    { label: t('log.column.time'), value: (row) => row.events.at(-1)?.atMs ?? null, isTime: true },
    {
      label: t('log.actor'),
      value: (row) => [...new Set(row.events.map(({ actor }) => actor))].join(', '),
      filter: true,
    },
    {
      label: t('log.column.why'),
      value: (row) => row.events.flatMap(({ reason }) => reason || []).join('; '),
    },
    { label: t('past.difference.before'), value: (row) => row.before },
    { label: t('past.difference.after'), value: (row) => row.after },
  ];
  return (
    <>
      <Hint>{t('past.difference.between', { from: from.position, to: to.position, events, total })}</Hint>
      {total > rows.length && (
        <Notice tone="warn">{t('past.difference.more', { shown: rows.length, total })}</Notice>
      )}
      <ListCard
        name={t('past.difference.title')}
        rows={rows}
        columns={columns}
        renderRow={(row) => <ChangeItem key={`${row.section} ${row.id}`} row={row} />}
        empty={<EmptyList icon={IconHistory} topic="past.difference.none" />}
      />
    </>
  );
}

function ChangeItem({ row }: { row: Row }) {
  const { t } = useTranslation();
  return (
    <Stack className="sg-row" gap={6}>
      <Group justify="space-between" wrap="nowrap" align="flex-start" gap="sm">
        <LongText miw={0}>
          {t(`past.section.${row.section}`)}: <strong>{row.name || row.id}</strong>
        </LongText>
        <StatusBadge tone={TONES[row.kind]}>{t(`past.kind.${row.kind}`)}</StatusBadge>
      </Group>
      {row.earlierEvents > 0 && (
        <Caption>{t('past.difference.earlier', { events: row.earlierEvents })}</Caption>
      )}
      {row.events.map(({ position, kind, atMs, actor, reason }) => (
        <Caption key={position} long>
          <Anchor inherit underline="always" href={urlAt(position, '/log')} title={t('past.atPosition')}>
            #{position}
          </Anchor>{' '}
          · {formatDateTime(atMs)} · {t(`event.${kind}`, kind)} · {actor}
          {reason !== '' && ` · ${reason}`}
        </Caption>
      ))}
      <details className="sg-details" open={row.kind === 'changed'}>
        <summary>{t('past.difference.details')}</summary>
        <Box mt={6}>
          <DraftDiff before={row.before} after={row.after} />
        </Box>
      </details>
    </Stack>
  );
}
