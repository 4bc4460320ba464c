/** The differences between two moments, with who made each change and why. */

import { Button, Group, SimpleGrid } from '@mantine/core';
import { IconHistory } from '@tabler/icons-react';
import { useQuery } from '@tanstack/react-query';
import { getRouteApi } from '@tanstack/react-router';
import { useRef, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import { RowButton } from '#ui/components/buttons.tsx';
import { EmptyList, PageHeader } from '#ui/components/layout.tsx';
import { PointInTimeFields, ReplayProgress } from '#ui/components/point-in-time.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { DAY_MS } from '#ui/components/time-units.ts';
import { fromWallTime, toWallDate } from '#ui/components/time-zone.ts';
import { useForm } from '#ui/components/use-form.ts';
import { DifferenceTable } from './difference-table.tsx';

const RETRY_MS = 100; // The server already waits a second before it reports that it is still reading.

/** The start and end of each period, as the midnight that many days ago. Without an end, it lasts until now. */
const PRESETS: Readonly<Record<string, readonly [from: number, to?: number]>> = {
  today: [0],
  yesterday: [1, 0],
  week: [7],
  month: [30],
};
const route = getRouteApi('/log/difference');

export function ChangesPage() {
  const { t } = useTranslation();
  const { from = '', to = '' } = route.useSearch();
  const [refreshCount, setRefreshCount] = useState(0);
  return (
    <>
      <PageHeader title={t('past.difference.title')} lead={t('past.difference.lead')} />
      <RangeForm
        key={`${from} ${to}`}
        from={from}
        to={to}
        onRefresh={() => setRefreshCount(refreshCount + 1)}
      />
      {from === '' ? (
        <EmptyList icon={IconHistory} topic="past.difference.choose" />
      ) : (
        <Comparison key={`${from} ${to} ${refreshCount}`} from={from} to={to || 'now'} />
      )}
    </>
  );
}

/** Midnight in the gateway's time zone. */
function midnightDaysAgo(daysAgo: number): string {
  const day = new Date(Date.parse(toWallDate(Date.now())) - daysAgo * DAY_MS);
  return new Date(fromWallTime(day.toISOString().slice(0, 'YYYY-MM-DD'.length))).toISOString();
}

function RangeForm({ onRefresh, ...current }: { from: string; to: string; onRefresh(): void }) {
  const { t } = useTranslation();
  const navigate = route.useNavigate();
  const form = useForm(current);
  const { from, to } = form.values;
  const isCurrent = (range: typeof current): boolean =>
    range.from === current.from && range.to === current.to;
  const compare = (range: typeof current): void => {
    // The result can differ for the same range, because an open-ended one lasts until now.
    if (isCurrent(range)) onRefresh();
    else void navigate({ search: { from: range.from, to: range.to || undefined } });
  };
  return (
    <form onSubmit={form.onSubmit(() => compare({ from, to }))}>
      <Group gap="xs" mb="sm" role="group" aria-label={t('past.difference.period')}>
        {Object.entries(PRESETS).map(([name, [start, end]]) => {
          const range = { from: midnightDaysAgo(start), to: end === undefined ? '' : midnightDaysAgo(end) };
          const isSelected = isCurrent(range);
          return (
            <RowButton
              key={name}
              variant={isSelected ? 'filled' : 'default'}
              aria-pressed={isSelected}
              onClick={() => compare(range)}
            >
              {t(`past.difference.preset.${name}`)}
            </RowButton>
          );
        })}
      </Group>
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
  // The first response resolves `now` to a fixed moment, which the later polls must keep using.
  const until = useRef(to);
  const query = useQuery({
    queryKey: trpc.audit.difference.queryKey({ from, to }),
    async queryFn() {
      const result = await api.audit.difference.query({ from, to: until.current });
      until.current = result.until;
      return result;
    },
    staleTime: Infinity,
    refetchOnMount: 'always',
    refetchInterval: ({ state }) => (state.data?.state === 'reading' && !state.error ? RETRY_MS : false),
  });
  return (
    <QueryResult query={query}>
      {(result) =>
        result.state === 'ready' ? (
          <DifferenceTable result={result} />
        ) : (
          !query.error && <ReplayProgress {...result} />
        )
      }
    </QueryResult>
  );
}
