/**
 * Mail flow counters in the Prometheus text format. Pure. They are counted from the traces rather than in this
 * process's memory, and are formatted here because the library cannot be given a precomputed histogram.
 */

import { type FlowTotals, TRANSIT_BOUNDS_SECONDS } from '#node/history/traces/flow/flow-tally.ts';
import { PROTECTION_KINDS } from '#node/storage/trace/protection-label.ts';
import { formatMetricHeader, METRICS, type MetricName } from './metric-catalogue.ts';

interface Counter {
  readonly name: MetricName;
  /** The first word of its keys in the totals; the remaining words are the values of its labels. */
  readonly keyPrefix: string;
  /** Keys that are exported from the start, because Prometheus sees no increase in a series that begins at 1. */
  readonly initialKeys: readonly string[];
}

const COUNTERS: readonly Counter[] = [
  {
    name: 'sealgate_received_mails_total',
    keyPrefix: 'received',
    initialKeys: ['received inside', 'received outside'],
  },
  {
    name: 'sealgate_refusals_total',
    keyPrefix: 'refused',
    initialKeys: ['refused'],
  },
  {
    name: 'sealgate_mails_total',
    keyPrefix: 'decided',
    initialKeys: ['outgoing', 'incoming'].flatMap((direction) => [
      ...PROTECTION_KINDS.map((protection) => `decided ${direction} ${protection} passed`),
      ...['held', 'returned'].map((outcome) => `decided ${direction} none ${outcome}`),
    ]),
  },
  {
    name: 'sealgate_monitor_matches_total',
    keyPrefix: 'monitored',
    initialKeys: [],
  },
  {
    name: 'sealgate_delivery_attempts_total',
    keyPrefix: 'sent',
    initialKeys: ['sent delivered', 'sent deferred', 'sent bounced'],
  },
];

/** A word of a key may be percent-encoded. */
const escapeLabelValue = (word = ''): string =>
  decodeURIComponent(word).replace(/["\\]/g, '\\$&').replaceAll('\n', '\\n');

export function formatFlowMetrics({ totals, transit }: FlowTotals): string {
  const counters = COUNTERS.flatMap(({ name, keyPrefix, initialKeys }) => {
    const { labels } = METRICS[name];
    const countedKeys = Object.keys(totals).filter((key) => key.split(' ')[0] === keyPrefix);
    const keys = new Set([...initialKeys, ...countedKeys]);
    const samples = [...keys].map((key) => {
      const pairs = labels.map((label, index) => `${label}="${escapeLabelValue(key.split(' ')[index + 1])}"`);
      return `${name}${pairs.length > 0 ? `{${pairs}}` : ''} ${totals[key] ?? 0}`;
    });
    return [...formatMetricHeader(name), ...samples];
  });
  const name = 'sealgate_mail_transit_seconds';
  return [
    ...counters,
    ...formatMetricHeader(name),
    ...TRANSIT_BOUNDS_SECONDS.map((bound) => `${name}_bucket{le="${bound}"} ${transit.within[bound] ?? 0}`),
    `${name}_bucket{le="+Inf"} ${transit.count}`,
    `${name}_sum ${transit.sumMs / 1000}`,
    `${name}_count ${transit.count}`,
    '',
  ].join('\n');
}
