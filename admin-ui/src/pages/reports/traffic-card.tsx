/** Charts of the SMTP traffic of all gateways: accepted and rejected mail, delivery attempts and queue age. */
import { SimpleGrid, Stack } from '@mantine/core';
import { keepPreviousData, useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import type { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import { Surface } from '#ui/components/layout.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { type Period, PeriodSelect } from '#ui/components/period-select.tsx';
import { Plot, type Series } from '#ui/components/plot.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { MINUTE_MS } from '#ui/components/time-units.ts';
import { toWallTime } from '#ui/components/time-zone.ts';

type Flow = Awaited<ReturnType<typeof api.mails.flow.query>>;
type Row = Flow['rows'][number];

const REFRESH_MS = 30_000;

const utcOffsetMinutes = (nowMs = Date.now()): number =>
  Math.round((Date.parse(`${toWallTime(nowMs)}Z`) - nowMs) / MINUTE_MS);

export function TrafficCard() {
  const { t } = useTranslation();
  const [range, setRange] = useState<Period>('7d');
  const query = useQuery(
    trpc.mails.flow.queryOptions(
      { range, aheadOfUtcMinutes: utcOffsetMinutes() },
      { refetchInterval: REFRESH_MS, placeholderData: keepPreviousData },
    ),
  );
  return (
    <Surface title={t('traffic.title')} aside={<PeriodSelect value={range} onChange={setRange} />}>
      <QueryResult query={query}>{(flow) => <Plots flow={flow} />}</QueryResult>
    </Surface>
  );
}

function Plots({ flow: { rows, stepMs, silent: unreachable } }: { flow: Flow }) {
  const { t } = useTranslation();
  const toSeries = (name: string, colour: Series['colour'], value: (row: Row) => number | null): Series => ({
    name: t(`traffic.series.${name}`),
    colour,
    values: rows.map(value),
  });
  const countSeries = (colours: Partial<Record<keyof Row, Series['colour']>>): Series[] =>
    Object.entries(colours).map(([name, colour]) =>
      toSeries(name, colour, (row) => Number(row[name as keyof Row])),
    );
  const queueAgeMinutes = ({ queueAgeMs }: Row): number | null =>
    queueAgeMs === null ? null : Math.ceil(queueAgeMs / MINUTE_MS);
  const plots = {
    accepted: countSeries({ fromInside: 'calm', fromOutside: 'grey' }),
    sent: countSeries({ delivered: 'good', deferred: 'amber', bounced: 'bad' }),
    queue: [toSeries('minutes', 'amber', queueAgeMinutes)],
    rejected: countSeries({ refused: 'grey' }),
  };
  return (
    <Stack>
      {unreachable.length > 0 && (
        <Notice tone="warn">{t('traffic.unreachable', { names: unreachable.join(', ') })}</Notice>
      )}
      <SimpleGrid cols={{ base: 1, md: 2 }} spacing="xl" verticalSpacing="lg">
        {Object.entries(plots).map(([name, series]) => (
          <Plot
            key={name}
            title={t(`traffic.plot.${name}`)}
            aggregation={name === 'queue' ? 'most' : 'sum'}
            times={rows.map(({ fromMs }) => fromMs)}
            stepMs={stepMs}
            series={series}
          />
        ))}
      </SimpleGrid>
    </Stack>
  );
}
