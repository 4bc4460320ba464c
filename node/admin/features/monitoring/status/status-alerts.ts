/**
 * Derives alerts from the gateway's status. Pure. In the status, `line` is the mail pipeline, `engine` is etcd, `room`
 * is its storage use, and `ending` means expiring.
 */

import { HOUR_MS } from '#domain/kernel/time-units.ts';
import { seatUsageWarning } from '#domain/users/seats.ts';
import { type Alert, createAlert } from '#node/admin/server/api/alert-source.ts';
import { getMailFlowRole } from '#node/host/supervisor/process-table.ts';
import { conditionAlert, memberAlerts, offlineAlerts } from './cluster-alerts.ts';
import { hsmKeyAlerts } from './hsm-key-alerts.ts';
import type { GatewayStatus } from './status-types.ts';
import { parseWaitCause } from './wait-cause.ts';
import { webmailAlerts } from './webmail-health.ts';

const MEGABYTE = 1024 * 1024;
const FREE_BYTES_WARN = 1024 * MEGABYTE; // Ten messages of the maximum size, which leaves time to free up space.
const QUEUE_OLD_MS = HOUR_MS; // Longer than greylisting lasts (RFC 6647 §5).
const NAMED_DUPLICATES_MAX = 10; // The status lists more.

/** Critical ones first. */
export function statusAlerts(status: GatewayStatus, nowMs: number): Alert[] {
  const alerts: Alert[] = [];
  const raise = (...args: Parameters<typeof createAlert>): void => {
    alerts.push(createAlert(...args));
  };
  for (const { name, state, detail } of status.processes) {
    if (state === 'down') {
      raise(getMailFlowRole(name) === 'auxiliary' ? 'amber' : 'red', 'process-down', { name, detail });
    } else if (state === 'starting') raise('amber', 'process-starting', { name });
  }
  if (status.hsm === 'no-cluster-key')
    raise('red', 'hsm-not-ready', { state: status.hsm, context: 'clusterKey' });
  else if (status.hsm !== null && status.hsm !== 'ready')
    raise('red', 'hsm-not-ready', { state: status.hsm });
  for (const { place, problem } of status.ignoredSettings)
    raise('amber', 'setting-ignored', { place, problem });
  const { log, spool, queue, cluster } = status;
  const condition = cluster && conditionAlert(cluster, log?.reason ?? '');
  if (log === null) raise('red', 'log-unreachable');
  else if (log.damagedAt !== null) raise('red', 'log-damaged', { position: log.damagedAt });
  else if (condition) alerts.push(condition);
  else if (!log.writable) raise('red', 'log-not-writable', { reason: log.reason });
  if (cluster) alerts.push(...memberAlerts(cluster, status.copies), ...offlineAlerts(cluster, nowMs));
  if (log !== null && log.notice !== '') raise('amber', 'log-notice', { notice: log.notice });
  for (const { name, twinHosts } of cluster?.members ?? []) {
    if (twinHosts.length > 0) raise('red', 'gateway-twice', { name, hosts: twinHosts.join(', ') });
  }
  if (cluster && cluster.engineFault !== '') raise('amber', 'engine-down', { reason: cluster.engineFault });
  if (cluster?.room?.isLarge) {
    const { bytes, quotaBytes, heldBy } = cluster.room;
    const [megabytes = 0, quota = 0] = [bytes, quotaBytes].map((size) => Math.round(size / MEGABYTE));
    raise('amber', 'engine-large', { megabytes, quota, heldBy });
  }
  if (spool.freeBytes < Math.max(FREE_BYTES_WARN, 2 * spool.freeBytesMin)) {
    const megabytes = Math.floor(spool.freeBytes / MEGABYTE);
    if (isSpoolFull(status)) raise('red', 'spool-nearly-full', { megabytes, context: 'full' });
    else raise('amber', 'spool-nearly-full', { megabytes });
  }
  if (spool.damaged > 0) raise('red', 'mails-damaged', { count: spool.damaged });
  if (spool.belowFloor > 0) raise('red', 'mails-below-floor', { count: spool.belowFloor });
  if (spool.undecided > 0) raise('amber', 'mails-held', { count: spool.undecided });
  if (status.undecidedKeys.count > 0) raise('amber', 'keys-undecided', status.undecidedKeys);
  // A removed gateway does not learn where the cluster's keys are now.
  if (status.hsmKeys && cluster?.condition !== 'superseded') alerts.push(...hsmKeyAlerts(status.hsmKeys));
  if (status.cloudDoubt) {
    const { server, problem } = status.cloudDoubt;
    raise('amber', 'cloud-not-proven', { server, problem });
  }
  if (status.ending) {
    const { count, name, endsAtMs } = status.ending;
    const severity = endsAtMs < nowMs ? 'red' : 'amber';
    const day = new Date(endsAtMs).toISOString().slice(0, 10);
    const alert = createAlert(severity, 'certificate-ending', { count, what: name, day });
    // A TLS server's certificate is named after its setting or as shared, and is replaced on another page.
    alerts.push(
      /(\.tlsCertificate|\/shared)$/.test(name) ? { ...alert, page: '/system/certificates' } : alert,
    );
  }
  if (status.approvalsWaiting > 0) raise('amber', 'approvals-waiting', { count: status.approvalsWaiting });
  const seats = seatUsageWarning(status.seats);
  if (seats !== null) {
    const { taken, limit } = status.seats;
    const code = seats === 'exceeded' ? 'seats-exceeded' : 'seats-nearly-taken';
    raise('amber', code, { taken, limit: limit ?? 0 });
  }
  for (const { code, ...params } of status.directories)
    raise(code === 'directory-stale' || code === 'directory-secret-expired' ? 'red' : 'amber', code, {
      ...params,
    });
  for (const { code, name, untilMs } of status.authorities) {
    raise('amber', code, { name, day: new Date(untilMs).toISOString().slice(0, 10) });
  }
  if (queue.oldestMs !== null && nowMs - queue.oldestMs > QUEUE_OLD_MS) {
    const hours = Math.floor((nowMs - queue.oldestMs) / HOUR_MS);
    raise('amber', 'queue-stuck', { count: queue.waiting, hours });
  }
  for (const { reason, mails } of status.line.waits) {
    const context = parseWaitCause(reason);
    raise('amber', 'mails-waiting', { count: mails, reason, ...(context && { context }) });
  }
  if (status.line.facts > 0) raise('amber', 'facts-waiting', { count: status.line.facts });
  const { copies } = status;
  // A removed gateway cannot know which of its messages the others have taken over.
  if (copies && copies.unmirrored > 0 && status.cluster?.condition !== 'superseded')
    raise('amber', 'mails-uncopied', { count: copies.unmirrored });
  if (copies?.returning) raise('amber', 'spool-returning');
  if (copies?.leaving) raise('amber', 'gateway-leaving', { gateway: status.node });
  if (copies && copies.possibleDoubles > 0) {
    const { possibleDoubles: count, duplicates } = copies;
    const ids = duplicates.ids.slice(0, NAMED_DUPLICATES_MAX).join(', ');
    const facts = { count, ids: count > NAMED_DUPLICATES_MAX ? `${ids}, …` : ids };
    // Every gateway knows the confirmed duplicates, but only this one may know the others.
    if (duplicates.confirmed === count)
      raise('amber', 'possible-doubles', { ...facts, context: 'confirmed' });
    else alerts.push({ ...createAlert('amber', 'possible-doubles', facts), of: 'gateway' });
  }
  if (status.webmail) alerts.push(...webmailAlerts(status.webmail, nowMs));
  return alerts.sort(criticalFirst);
}

/** Includes the alerts that features have reported. Critical ones first. */
export const allAlerts = (status: GatewayStatus, nowMs: number): Alert[] =>
  [...statusAlerts(status, nowMs), ...status.topicAlarms].sort(criticalFirst);

const criticalFirst = (a: Alert, b: Alert): number =>
  Number(a.severity === 'amber') - Number(b.severity === 'amber');

/** Senders get 452. */
const isSpoolFull = ({ spool }: GatewayStatus): boolean => spool.freeBytes < spool.freeBytesMin;

/** Whether the gateway accepts and processes mail, for load balancers. It does so without a quorum too, using the last known policy. */
export function isReady(status: GatewayStatus): boolean {
  const isAccepting = status.processes
    .filter(({ name }) => getMailFlowRole(name) === 'accept')
    .every((entry) => entry.state === 'ready');
  const { cluster, copies } = status;
  if (cluster?.condition === 'no-second-copy' || cluster?.condition === 'cut-off') return false;
  if (status.topicAlarms.some(({ code }) => code === 'gateway-draining' || code === 'gateway-stopped'))
    return false;
  if (copies?.leaving || copies?.refusing || isSpoolFull(status)) return false;
  return isAccepting && status.log !== null && status.log.damagedAt === null;
}
