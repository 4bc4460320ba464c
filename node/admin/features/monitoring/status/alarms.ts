/**
 * What is wrong with the gateway, from its status: words of a fixed list that the page turns into a sentence and into
 * what to do. Pure.
 */

import { seatsConcern } from '#domain/users/seats.ts';
import type { ClusterCondition } from '#node/admin/features/system/cluster/cluster-condition.ts';
import type { DirectoryConcern } from '#node/admin/features/users/directory-sync/directory-problems.ts';
import { needOf } from '#node/host/supervisor/process-table.ts';
import type { AuthorityConcern } from '#projections/authorities.ts';
import type { GatewayStatus } from './status-types.ts';
import { type WebmailAlarm, webmailAlarms } from './webmail-alarms.ts';

const MEGABYTE = 1024 * 1024;
const FREE_BYTES_WARN = 1024 * MEGABYTE; // Ten mails of the greatest size; time enough to make room.
const QUEUE_OLD_MS = 60 * 60_000; // Greylisting is over by then (RFC 6647 §5), so it is a fault.

export type AlarmCode =
  | 'process-down'
  | 'process-starting'
  | 'hsm-not-ready'
  | 'setting-ignored'
  | 'log-unreachable'
  | 'log-damaged'
  | 'log-not-writable'
  | 'log-notice'
  | ClusterAlarm
  | 'engine-large'
  | 'engine-down'
  | 'gateway-twice'
  | 'spool-nearly-full'
  | 'mails-damaged'
  | 'mails-held'
  | 'keys-undecided'
  | 'cloud-not-proven'
  | AuthorityConcern['code']
  | DirectoryConcern['code']
  | 'approvals-waiting'
  | 'certificate-ending'
  | 'seats-nearly-taken'
  | 'seats-exceeded'
  | 'queue-stuck'
  | 'mails-waiting'
  | 'facts-waiting'
  | 'mails-uncopied'
  | 'spool-returning'
  | 'gateway-leaving'
  | 'possible-doubles'
  | WebmailAlarm;

/** Conditions of the cluster that are told as they are; `changes-stopped` is `log-not-writable`. */
type ClusterAlarm = Exclude<ClusterCondition, 'well' | 'alone' | 'changes-stopped'>;

const CLUSTER_SEVERITY: Readonly<Record<ClusterAlarm, Alarm['severity']>> = {
  'gateway-gone': 'amber',
  'witness-gone': 'amber',
  'one-copy': 'amber',
  'no-second-copy': 'red',
  'pair-apart': 'red',
  'no-majority': 'red',
  'cut-off': 'red',
  superseded: 'red',
};

const isAlarm = (word: ClusterCondition): word is ClusterAlarm => Object.hasOwn(CLUSTER_SEVERITY, word);

export interface Alarm {
  readonly code: AlarmCode;
  /** red: mail stands still or the record is in danger; amber: it will, or a person is asked for. */
  readonly severity: 'red' | 'amber';
  /** What the sentence names. */
  readonly facts: Readonly<Record<string, string | number>>;
}

/** Worst first. */
export function alarmsOf(status: GatewayStatus, nowMs: number): Alarm[] {
  const alarms: Alarm[] = [];
  const alarm = (severity: Alarm['severity'], code: AlarmCode, facts: Alarm['facts'] = {}): void =>
    void alarms.push({ code, severity, facts });
  for (const { name, state, detail } of status.processes) {
    if (state === 'down') {
      alarm(needOf(name) === 'beside' ? 'amber' : 'red', 'process-down', { name, detail });
    } else if (state === 'starting') alarm('amber', 'process-starting', { name });
  }
  if (status.hsm !== null && status.hsm !== 'ready') alarm('red', 'hsm-not-ready', { state: status.hsm });
  for (const { place, problem } of status.ignoredSettings)
    alarm('amber', 'setting-ignored', { place, problem });
  const { log, spool, queue, cluster } = status;
  if (log === null) alarm('red', 'log-unreachable');
  else if (log.damagedAt !== null) alarm('red', 'log-damaged', { position: log.damagedAt });
  else if (cluster !== null && isAlarm(cluster.condition)) {
    const names = cluster.members.filter(({ alive }) => alive === false).map(({ name }) => name);
    const facts = { names: names.join(', '), reason: log.reason };
    alarm(CLUSTER_SEVERITY[cluster.condition], cluster.condition, facts);
  } else if (!log.writable) alarm('red', 'log-not-writable', { reason: log.reason });
  if (log !== null && log.notice !== '') alarm('amber', 'log-notice', { notice: log.notice });
  for (const { name, twinHosts } of cluster?.members ?? []) {
    if (twinHosts.length > 0) alarm('red', 'gateway-twice', { name, hosts: twinHosts.join(', ') });
  }
  if (cluster && cluster.engineFault !== '') alarm('amber', 'engine-down', { reason: cluster.engineFault });
  if (cluster?.room?.isLarge) {
    const { bytes, quotaBytes, heldBy } = cluster.room;
    const [megabytes = 0, quota = 0] = [bytes, quotaBytes].map((size) => Math.round(size / MEGABYTE));
    alarm('amber', 'engine-large', { megabytes, quota, heldBy });
  }
  if (spool.freeBytes < Math.max(FREE_BYTES_WARN, 2 * spool.freeBytesMin)) {
    alarm(isFull(status) ? 'red' : 'amber', 'spool-nearly-full', {
      megabytes: Math.floor(spool.freeBytes / MEGABYTE),
    });
  }
  if (spool.damaged > 0) alarm('red', 'mails-damaged', { count: spool.damaged });
  if (spool.undecided > 0) alarm('amber', 'mails-held', { count: spool.undecided });
  if (status.undecidedKeys.count > 0) alarm('amber', 'keys-undecided', status.undecidedKeys);
  if (status.cloudDoubt) {
    const { server, problem } = status.cloudDoubt;
    alarm('amber', 'cloud-not-proven', { server, problem });
  }
  if (status.ending) {
    const { count, name, endsAtMs } = status.ending;
    const severity = endsAtMs < nowMs ? 'red' : 'amber';
    alarm(severity, 'certificate-ending', {
      count,
      what: name,
      day: new Date(endsAtMs).toISOString().slice(0, 10),
    });
  }
  if (status.approvalsWaiting > 0) alarm('amber', 'approvals-waiting', { count: status.approvalsWaiting });
  const seats = seatsConcern(status.seats);
  if (seats !== null) {
    const { taken, limit } = status.seats;
    alarm('amber', seats === 'exceeded' ? 'seats-exceeded' : 'seats-nearly-taken', {
      taken,
      limit: limit ?? 0,
    });
  }
  for (const { code, ...facts } of status.directories)
    alarm(code === 'directory-stale' ? 'red' : 'amber', code, { ...facts });
  for (const { code, name, untilMs } of status.authorities) {
    alarm('amber', code, { name, day: new Date(untilMs).toISOString().slice(0, 10) });
  }
  if (queue.oldestMs !== null && nowMs - queue.oldestMs > QUEUE_OLD_MS) {
    alarm('amber', 'queue-stuck', {
      count: queue.waiting,
      hours: Math.floor((nowMs - queue.oldestMs) / 3_600_000),
    });
  }
  for (const { reason, mails } of status.line.waits) {
    alarm('amber', 'mails-waiting', { count: mails, reason });
  }
  if (status.line.facts > 0) alarm('amber', 'facts-waiting', { count: status.line.facts });
  const { copies } = status;
  // A removed gateway cannot know which of its messages the others have taken over.
  if (copies && copies.unmirrored > 0 && status.cluster?.condition !== 'superseded')
    alarm('amber', 'mails-uncopied', { count: copies.unmirrored });
  if (copies?.returning) alarm('amber', 'spool-returning');
  if (copies?.leaving) alarm('amber', 'gateway-leaving');
  if (copies && copies.possibleDoubles > 0) {
    alarm('amber', 'possible-doubles', { count: copies.possibleDoubles });
  }
  if (status.webmail) alarms.push(...webmailAlarms(status.webmail, nowMs));
  return alarms.sort((a, b) => Number(a.severity === 'amber') - Number(b.severity === 'amber'));
}

/** Senders get 452. */
const isFull = ({ spool }: GatewayStatus): boolean => spool.freeBytes < spool.freeBytesMin;

/** Whether the gateway accepts mail and finishes it: what a load balancer asks. Without a quorum it does, under the last rules. */
export function isReady(status: GatewayStatus): boolean {
  const up = status.processes
    .filter(({ name }) => needOf(name) === 'accept')
    .every((p) => p.state === 'ready');
  const { cluster, copies } = status;
  if (cluster?.condition === 'no-second-copy' || cluster?.condition === 'cut-off') return false;
  if (status.topicAlarms.some(({ code }) => code === 'gateway-draining' || code === 'gateway-stopped'))
    return false;
  if (copies?.leaving || copies?.refusing || isFull(status)) return false;
  return up && status.log !== null && status.log.damagedAt === null;
}
