/** `sealgate cluster status`: the members of the cluster, and whether it accepts changes. */

import type { Output } from '#node/admin/client/api.ts';
import { formatAlertLines } from '../core/alert-lines.ts';
import { command } from '../core/command.ts';
import { indent, type Lines, table } from '../core/output.ts';
import { describeDeparture } from './cluster-departure.ts';
import { formatHistory, hasHistoryProblem } from './cluster-history.ts';
import { describeReplacement } from './cluster-replace.ts';
import { describeSwitchover } from './cluster-switchover.ts';
import { showWitnessStatus } from './witness-status.ts';

type Status = Output<'cluster.status'>;
type Member = Status['members'][number];

export const statusCommand = command({
  summary: 'Show the members, their roles and their state',
  details: 'Exits with 1 if the cluster cannot accept changes or has a problem.',
  async run(context) {
    const { api, print } = context;
    const status = await api.cluster.status.query().catch((error) => showWitnessStatus(context, error));
    if (typeof status === 'boolean') return status;
    const isMember = status.mode !== 'single';
    const history = isMember ? await api.cluster.history.query() : null;
    const alerts = isMember ? (await api.status.overview.query()).clusterAlarms : [];
    print(
      { ...status, alarms: alerts, history },
      isMember ? formatStatus(status, alerts) : 'this gateway is not in a cluster',
      history && formatHistory(history),
    );
    if (history && hasHistoryProblem(history)) return false;
    return (
      status.writable && [alerts, status.warnings, status.divergences].every(({ length }) => length === 0)
    );
  },
});

const REFUSAL_LABELS = {
  'disk-full': 'disk full',
  drained: 'drained',
  'run-level': 'not accepting mail',
} as const;

function formatMemberState({ alive, refusal }: Member): string {
  if (!alive) return alive === null ? 'unknown' : 'down';
  return refusal === null ? 'up' : `up, ${REFUSAL_LABELS[refusal]}`;
}

function formatEtcdState({ engine: etcd }: Member): string | null {
  if (!etcd?.answers) return etcd && 'not responding';
  return `${etcd.state}${etcd.leader ? ', leader' : ''}, etcd ${etcd.version}`;
}

const formatMegabytes = (bytes: number): string => (bytes / 1024 / 1024).toFixed(1);

function formatStatus(status: Status, alerts: Output<'status.overview'>['alarms']): Lines {
  const isDiskFull = alerts.some(({ code }) => code === 'spool-nearly-full');
  const changes = isDiskFull ? 'changes may fail here: the disk is full' : 'changes can be made';
  const { members, external, room: storage, departure, replacement, reason } = status;
  // biome-ignore lint/plugin: This only avoids printing the same text twice.
  const isReasonInAlert = alerts.some(({ sentence }) => sentence.includes(reason));
  const progress = status.progress.filter((step) => step !== reason);
  return [
    `cluster ${status.clusterId}, generation ${status.generation}`,
    table(members, {
      name: (m) => (m.isSelf ? `${m.name} (here)` : m.name),
      node: (m) => m.node,
      role: (m) => m.role,
      site: (m) => m.site || '-',
      state: formatMemberState,
      position: (m) => m.position,
      behind: (m) => m.behind,
      etcd: formatEtcdState,
      '': (m) => (m.spoolOwner === m.node ? '' : `mail taken over by ${m.spoolOwner}`),
    }),
    external !== '' && `database: ${external}`,
    status.writable ? changes : `no changes can be made${isReasonInAlert ? '' : `: ${reason}`}`,
    storage &&
      `etcd holds the events after ${storage.floor} up to ${storage.head}: ${formatMegabytes(storage.bytes)} MB of ${formatMegabytes(storage.quotaBytes)} MB`,
    departure && describeDeparture(departure),
    indent('   ', status.switchover && describeSwitchover(status.switchover)),
    indent('   ', [replacement && describeReplacement(replacement), progress]),
    formatAlertLines(alerts),
    indent('!  ', status.warnings),
    indent('   ', status.advice),
    status.divergences.map(
      (divergence) =>
        `!  ${divergence.node} kept ${divergence.events} events of generation ${divergence.generation} from position ${divergence.from} on, outside the log`,
    ),
  ];
}
