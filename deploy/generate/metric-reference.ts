/** Generates the tables of metrics in the manual. */
import { METRICS_BY_TOPIC, type Metric } from '#node/admin/features/monitoring/metrics/metric-catalogue.ts';
import { fillPage } from './generated-blocks.ts';
import { formatTable } from './markdown-table.ts';

const formatMetrics = (metrics: Readonly<Record<string, Metric>>): string =>
  formatTable(
    ['Metric', 'Type', 'Labels', 'Meaning'],
    Object.entries(metrics).map(([name, { type, labels, help }]) => [
      `\`${name}\``,
      type,
      labels.map((label) => `\`${label}\``).join(', '),
      help,
    ]),
  );

export const generateMetricReference = (page: string): string =>
  fillPage(page, METRICS_BY_TOPIC, formatMetrics);
