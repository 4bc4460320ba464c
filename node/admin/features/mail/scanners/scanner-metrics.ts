/** The virus scanners in the Prometheus text format. Pure. */
import { formatMetricHeader } from '#node/admin/features/monitoring/metrics/metric-catalogue.ts';
import type { ScannerStatus } from '#node/platform/fetch/scanners/port.ts';

export function scannerMetrics(scanners: readonly ScannerStatus[]): string {
  if (scanners.length === 0) return '';
  const label = (name: string): string => `scanner=${JSON.stringify(name)}`;
  return [
    ...formatMetricHeader('sealgate_scanner_up'),
    ...scanners.map(({ name, state }) => `sealgate_scanner_up{${label(name)}} ${Number(state === 'up')}`),
    ...formatMetricHeader('sealgate_scans_total'),
    ...scanners.flatMap(({ name, counts }) =>
      Object.entries(counts).map(
        ([result, count]) => `sealgate_scans_total{${label(name)},result="${result}"} ${count}`,
      ),
    ),
    '',
  ].join('\n');
}
