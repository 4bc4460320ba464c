/**
 * Mail flow counters in the Prometheus text format. Pure. They are counted from the traces rather than in this
 * process's memory, and are formatted here because the library cannot be given a precomputed histogram.
 */

import { type FlowTotals, TRANSIT_BOUNDS_SECONDS } from '#node/history/traces/flow/flow-tally.ts';
import { PROTECTION_KINDS } from '#node/storage/trace/protection-label.ts';

interface Counter {
  readonly name: string;
  readonly help: string;
  /** The first word of its keys in the totals; the remaining words are the values of `labels`. */
  readonly keyPrefix: string;
  readonly labels: readonly string[];
  /** Keys that are exported from the start, because Prometheus sees no increase in a series that begins at 1. */
  readonly initialKeys: readonly string[];
}

const COUNTERS: readonly Counter[] = [
  {
    name: 'sealgate_received_mails_total',
    help: 'Messages accepted by SMTP, by zone of origin',
    keyPrefix: 'received',
    labels: ['zone'],
    initialKeys: ['received inside', 'received outside'],
  },
  {
    name: 'sealgate_refusals_total',
    help: 'Connections, commands and messages rejected during the SMTP session',
    keyPrefix: 'refused',
    labels: [],
    initialKeys: ['refused'],
  },
  {
    name: 'sealgate_mails_total',
    help: 'Policy decisions, one per recipient; protection is as sent, or as received for incoming mail',
    keyPrefix: 'decided',
    labels: ['direction', 'protection', 'outcome'],
    initialKeys: ['outgoing', 'incoming'].flatMap((direction) => [
      ...PROTECTION_KINDS.map((protection) => `decided ${direction} ${protection} passed`),
      ...['held', 'returned'].map((outcome) => `decided ${direction} none ${outcome}`),
    ]),
  },
  {
    name: 'sealgate_monitor_matches_total',
    help: 'Messages that a rule in monitor mode matched, by what it would have done',
    keyPrefix: 'monitored',
    labels: ['organisation', 'effect', 'rule'],
    initialKeys: [],
  },
  {
    name: 'sealgate_delivery_attempts_total',
    help: 'Delivery attempts to the next hop',
    keyPrefix: 'sent',
    labels: ['outcome'],
    initialKeys: ['sent delivered', 'sent deferred', 'sent bounced'],
  },
];

/** A word of a key may be percent-encoded. */
const escapeLabelValue = (word = ''): string =>
  decodeURIComponent(word).replace(/["\\]/g, '\\$&').replaceAll('\n', '\\n');

export function formatFlowMetrics({ totals, transit }: FlowTotals): string {
  const counters = COUNTERS.flatMap(({ name, help, keyPrefix, labels, initialKeys }) => {
    const countedKeys = Object.keys(totals).filter((key) => key.split(' ')[0] === keyPrefix);
    const keys = new Set([...initialKeys, ...countedKeys]);
    const samples = [...keys].map((key) => {
      const pairs = labels.map((label, index) => `${label}="${escapeLabelValue(key.split(' ')[index + 1])}"`);
      return `${name}${pairs.length > 0 ? `{${pairs}}` : ''} ${totals[key] ?? 0}`;
    });
    return [`# HELP ${name} ${help}`, `# TYPE ${name} counter`, ...samples];
  });
  const name = 'sealgate_mail_transit_seconds';
  return [
    ...counters,
    `# HELP ${name} Time from the arrival of a message until the next hop accepts it`,
    `# TYPE ${name} histogram`,
    ...TRANSIT_BOUNDS_SECONDS.map((bound) => `${name}_bucket{le="${bound}"} ${transit.within[bound] ?? 0}`),
    `${name}_bucket{le="+Inf"} ${transit.count}`,
    `${name}_sum ${transit.sumMs / 1000}`,
    `${name}_count ${transit.count}`,
    '',
  ].join('\n');
}
