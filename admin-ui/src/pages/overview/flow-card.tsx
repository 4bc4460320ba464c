/** Charts of the mail flow of all gateways over time: volume, protection and queue age. */
import { SegmentedControl, SimpleGrid, Stack } from '@mantine/core';
import { keepPreviousData, useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import { formatNumber } from '../../components/format.tsx';
import { Surface } from '../../components/layout.tsx';
import { Notice } from '../../components/notice.tsx';
import { QueryResult } from '../../components/query-result.tsx';
import { Plot, type Series } from './plot.tsx';

type Flow = Awaited<ReturnType<typeof api.mails.flow.query>>;
type Row = Flow['rows'][number];

const REFRESH_MS = 30_000;
const DAY_MS = 86_400_000;
const RANGES = ['24h', '7d', '30d'] as const;
const PROTECTIONS = {
  smime: 'good',
  openpgp: 'calm',
  pdf: 'plum',
  webmail: 'teal',
  signed: 'warn',
  clear: 'bad',
  untouched: 'grey',
} as const;

export function FlowCard() {
  const { t } = useTranslation();
  const [range, setRange] = useState<(typeof RANGES)[number]>('24h');
  const query = useQuery({
    queryKey: ['mails', 'flow', range],
    queryFn: () => api.mails.flow.query({ range, aheadOfUtcMinutes: -new Date().getTimezoneOffset() }),
    refetchInterval: REFRESH_MS,
    placeholderData: keepPreviousData,
  });
  const ranges = (
    <SegmentedControl
      size="xs"
      aria-label={t('flowPlots.range')}
      value={range}
      onChange={(value) => setRange(value as typeof range)}
      data={RANGES.map((value) => ({ value, label: t(`flowPlots.ranges.${value}`) }))}
    />
  );
  return (
    <Surface title={t('flowPlots.title')} aside={ranges}>
      <QueryResult query={query}>{(flow) => <Plots flow={flow} />}</QueryResult>
    </Surface>
  );
}

function Plots({ flow: { rows, stepMs, silent: unreachable } }: { flow: Flow }) {
  const { t, i18n } = useTranslation();
  const time = stepMs < DAY_MS ? ({ hour: '2-digit', minute: '2-digit' } as const) : {};
  const format = new Intl.DateTimeFormat(i18n.language, { day: 'numeric', month: 'short', ...time });
  // Label a day by its midpoint, which falls on the right date even after a daylight saving change.
  const steps = rows.map(({ fromMs }) => ({
    fromMs,
    label: format.format(stepMs < DAY_MS ? fromMs : fromMs + stepMs / 2),
  }));
  const toSeries = (name: string, colour: Series['colour'], value: (row: Row) => number | null): Series => ({
    name: t(`flowPlots.series.${name}`),
    colour,
    values: rows.map(value),
  });
  const countSeries = (colours: Partial<Record<keyof Row, Series['colour']>>): Series[] =>
    Object.entries(colours).map(([name, colour]) =>
      toSeries(name, colour, (row) => Number(row[name as keyof Row])),
    );
  const protections = (direction: 'outgoing' | 'incoming'): Series[] =>
    Object.entries(PROTECTIONS)
      .filter(([protection]) => direction === 'outgoing' || protection !== 'untouched')
      .map(([protection, colour]) =>
        toSeries(protection, colour, (row) => row[direction][protection as keyof typeof PROTECTIONS]),
      );
  const minutes = ({ queueAgeMs }: Row): number | null =>
    queueAgeMs === null ? null : Math.ceil(queueAgeMs / 60_000);
  const plots = {
    accepted: countSeries({ fromInside: 'good', fromOutside: 'calm' }),
    sent: countSeries({ delivered: 'good', deferred: 'warn', bounced: 'bad' }),
    outgoing: protections('outgoing'),
    incoming: protections('incoming'),
    queue: [toSeries('minutes', 'warn', minutes)],
    door: countSeries({ refused: 'grey' }), // legacy name
  };
  return (
    <Stack>
      {unreachable.length > 0 && (
        <Notice tone="warn">{t('flowPlots.silent', { names: unreachable.join(', ') })}</Notice>
      )}
      <SimpleGrid cols={{ base: 1, md: 2 }} spacing="xl" verticalSpacing="lg">
        {Object.entries(plots).map(([name, series]) => (
          <Plot
            key={name}
            title={t(`flowPlots.plot.${name}`)}
            aggregation={name === 'queue' ? 'most' : 'sum'}
            text={formatNumber}
            {...{ steps, series }}
          />
        ))}
      </SimpleGrid>
    </Stack>
  );
}
