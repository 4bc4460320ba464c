/**
 * Derives alerts from the gateway's status. Pure. In the status, `line` is the mail pipeline, `engine` is etcd, `room`
 * is its storage use, and `ending` means expiring.
 */

import { HOUR_MS } from '#domain/kernel/time-units.ts';
import { seatUsageWarning } from '#domain/users/seats.ts';
import type { AlertCode } from '#node/admin/server/api/alert-kinds.ts';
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

type Check = (status: GatewayStatus, nowMs: number) => readonly Alert[];

/** Alerts of the same severity are shown in this order. */
const CHECKS: readonly Check[] = [
  processAlerts,
  hsmStateAlerts,
  ({ ignoredSettings }) =>
    ignoredSettings.map(({ place, problem }) => createAlert('amber', 'setting-ignored', { place, problem })),
  logAlerts,
  ({ cluster, copies }) => (cluster ? memberAlerts(cluster, copies) : []),
  ({ cluster }, nowMs) => (cluster ? offlineAlerts(cluster, nowMs) : []),
  ({ log }) =>
    log !== null && log.notice !== '' ? [createAlert('amber', 'log-notice', { notice: log.notice })] : [],
  duplicateGatewayAlerts,
  etcdAlerts,
  diskAlerts,
  ({ spool }) => countAlerts('red', 'mails-damaged', spool.damaged),
  ({ spool }) => countAlerts('red', 'mails-below-floor', spool.belowFloor),
  ({ spool }) => countAlerts('amber', 'mails-held', spool.undecided),
  ({ undecidedKeys }) =>
    undecidedKeys.count > 0 ? [createAlert('amber', 'keys-undecided', undecidedKeys)] : [],
  // A removed gateway does not learn where the cluster's keys are now.
  (status) => (status.hsmKeys && !isRemoved(status) ? hsmKeyAlerts(status.hsmKeys) : []),
  cloudAlerts,
  certificateExpiryAlerts,
  ({ approvalsWaiting }) => countAlerts('amber', 'approvals-waiting', approvalsWaiting),
  seatAlerts,
  directoryAlerts,
  ({ authorities }) =>
    authorities.map(({ code, name, untilMs }) =>
      createAlert('amber', code, { name, day: formatDay(untilMs) }),
    ),
  queueAlerts,
  waitingMessageAlerts,
  ({ line }) => countAlerts('amber', 'facts-waiting', line.facts),
  // A removed gateway cannot know which of its messages the others have taken over.
  (status) =>
    isRemoved(status) ? [] : countAlerts('amber', 'mails-uncopied', status.copies?.unmirrored ?? 0),
  ({ copies }) => (copies?.returning ? [createAlert('amber', 'spool-returning')] : []),
  ({ copies, node }) => (copies?.leaving ? [createAlert('amber', 'gateway-leaving', { gateway: node })] : []),
  duplicateDeliveryAlerts,
  ({ webmail }, nowMs) => (webmail ? webmailAlerts(webmail, nowMs) : []),
];

/** Critical ones first. */
export const statusAlerts = (status: GatewayStatus, nowMs: number): Alert[] =>
  CHECKS.flatMap((check) => check(status, nowMs)).sort(criticalFirst);

/** Includes the alerts that features have reported. Critical ones first. */
export const allAlerts = (status: GatewayStatus, nowMs: number): Alert[] =>
  [...statusAlerts(status, nowMs), ...status.topicAlarms].sort(criticalFirst);

const criticalFirst = (a: Alert, b: Alert): number =>
  Number(a.severity === 'amber') - Number(b.severity === 'amber');

const countAlerts = (severity: Alert['severity'], code: AlertCode, count: number): Alert[] =>
  count > 0 ? [createAlert(severity, code, { count })] : [];

const formatDay = (atMs: number): string => new Date(atMs).toISOString().slice(0, 10);

const isRemoved = ({ cluster }: GatewayStatus): boolean => cluster?.condition === 'superseded';

function processAlerts({ processes }: GatewayStatus): Alert[] {
  return processes.flatMap(({ name, state, detail }) => {
    if (state === 'starting') return [createAlert('amber', 'process-starting', { name })];
    if (state !== 'down') return [];
    const severity = getMailFlowRole(name) === 'auxiliary' ? 'amber' : 'red';
    return [createAlert(severity, 'process-down', { name, detail })];
  });
}

function hsmStateAlerts({ hsm: state }: GatewayStatus): Alert[] {
  if (state === null || state === 'ready') return [];
  return [
    createAlert(
      'red',
      'hsm-not-ready',
      state === 'no-cluster-key' ? { state, context: 'clusterKey' } : { state },
    ),
  ];
}

/** At most one. The cluster's condition explains a log that cannot be written. */
function logAlerts({ log, cluster }: GatewayStatus): Alert[] {
  if (log === null) return [createAlert('red', 'log-unreachable')];
  if (log.damagedAt !== null) return [createAlert('red', 'log-damaged', { position: log.damagedAt })];
  const condition = cluster && conditionAlert(cluster, log.reason);
  if (condition) return [condition];
  return log.writable ? [] : [createAlert('red', 'log-not-writable', { reason: log.reason })];
}

function duplicateGatewayAlerts({ cluster }: GatewayStatus): Alert[] {
  return (cluster?.members ?? [])
    .filter(({ twinHosts }) => twinHosts.length > 0)
    .map(({ name, twinHosts }) => createAlert('red', 'gateway-twice', { name, hosts: twinHosts.join(', ') }));
}

function etcdAlerts({ cluster }: GatewayStatus): Alert[] {
  if (!cluster) return [];
  const alerts: Alert[] = [];
  if (cluster.engineFault !== '')
    alerts.push(createAlert('amber', 'engine-down', { reason: cluster.engineFault }));
  if (cluster.room?.isLarge) {
    const { bytes, quotaBytes, heldBy } = cluster.room;
    const megabytes = Math.round(bytes / MEGABYTE);
    const quota = Math.round(quotaBytes / MEGABYTE);
    alerts.push(createAlert('amber', 'engine-large', { megabytes, quota, heldBy }));
  }
  return alerts;
}

function diskAlerts(status: GatewayStatus): Alert[] {
  const { freeBytes, freeBytesMin } = status.spool;
  const megabytes = Math.floor(freeBytes / MEGABYTE);
  if (isSpoolFull(status)) return [createAlert('red', 'spool-nearly-full', { megabytes, context: 'full' })];
  const isLow = freeBytes < Math.max(FREE_BYTES_WARN, 2 * freeBytesMin);
  return isLow ? [createAlert('amber', 'spool-nearly-full', { megabytes })] : [];
}

function cloudAlerts({ cloudDoubt }: GatewayStatus): Alert[] {
  if (!cloudDoubt) return [];
  const { server, problem } = cloudDoubt;
  return [createAlert('amber', 'cloud-not-proven', { server, problem })];
}

function certificateExpiryAlerts({ ending: expiring }: GatewayStatus, nowMs: number): Alert[] {
  if (!expiring) return [];
  const { count, name, endsAtMs } = expiring;
  const severity = endsAtMs < nowMs ? 'red' : 'amber';
  const alert = createAlert(severity, 'certificate-ending', { count, what: name, day: formatDay(endsAtMs) });
  // A TLS server's certificate is named after its setting or as shared, and is replaced on another page.
  return [/(\.tlsCertificate|\/shared)$/.test(name) ? { ...alert, page: '/system/certificates' } : alert];
}

function seatAlerts({ seats }: GatewayStatus): Alert[] {
  const warning = seatUsageWarning(seats);
  if (warning === null) return [];
  const code = warning === 'exceeded' ? 'seats-exceeded' : 'seats-nearly-taken';
  return [createAlert('amber', code, { taken: seats.taken, limit: seats.limit ?? 0 })];
}

function directoryAlerts({ directories }: GatewayStatus): Alert[] {
  return directories.map(({ code, ...facts }) => {
    const isCritical = code === 'directory-stale' || code === 'directory-secret-expired';
    return createAlert(isCritical ? 'red' : 'amber', code, { ...facts });
  });
}

function queueAlerts({ queue }: GatewayStatus, nowMs: number): Alert[] {
  if (queue.oldestMs === null || nowMs - queue.oldestMs <= QUEUE_OLD_MS) return [];
  const hours = Math.floor((nowMs - queue.oldestMs) / HOUR_MS);
  return [createAlert('amber', 'queue-stuck', { count: queue.waiting, hours })];
}

function waitingMessageAlerts({ line }: GatewayStatus): Alert[] {
  return line.waits.map(({ reason, mails }) => {
    const context = parseWaitCause(reason);
    return createAlert('amber', 'mails-waiting', { count: mails, reason, ...(context && { context }) });
  });
}

function duplicateDeliveryAlerts({ copies }: GatewayStatus): Alert[] {
  if (!copies?.possibleDoubles) return [];
  const { possibleDoubles: count, duplicates } = copies;
  const ids = duplicates.ids.slice(0, NAMED_DUPLICATES_MAX).join(', ');
  const facts = { count, ids: count > NAMED_DUPLICATES_MAX ? `${ids}, …` : ids };
  // Every gateway knows the confirmed duplicates, but only this one may know the others.
  return duplicates.confirmed === count
    ? [createAlert('amber', 'possible-doubles', { ...facts, context: 'confirmed' })]
    : [{ ...createAlert('amber', 'possible-doubles', facts), of: 'gateway' }];
}

/** While this is true, senders get SMTP reply 452. */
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
