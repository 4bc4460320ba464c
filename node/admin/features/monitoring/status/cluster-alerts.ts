/** Derives the alerts about the cluster's members: outages, stranded messages and clock drift. Pure. */

import { findClockDrifts } from '#domain/cluster/clock-drift.ts';
import { isVoting } from '#domain/cluster/gateway-role.ts';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '#domain/kernel/time-units.ts';
import type { ClusterCondition } from '#node/admin/features/system/cluster/cluster-condition.ts';
import type { ClusterSummary, MemberSummary } from '#node/admin/features/system/cluster/cluster-types.ts';
import { type Alert, createAlert } from '#node/admin/server/api/alert-source.ts';
import type { ShadowCounts } from '#node/cluster/shadow/protocol/counts-file.ts';

const DRIFT_CRITICAL_MS = 5 * MINUTE_MS; // With more drift, CRLs and OCSP responses are rejected.
const OFFLINE_CRITICAL_MS = 6 * HOUR_MS; // Time to repair or recover before mail begins to wait.

/** Cluster conditions that are also alert codes; `changes-stopped` is reported as `log-not-writable`. */
type AlertingCondition = Exclude<ClusterCondition, 'well' | 'alone' | 'changes-stopped'>;

const SEVERITY: Readonly<Record<AlertingCondition, Alert['severity']>> = {
  'gateway-gone': 'amber',
  'witness-gone': 'amber',
  'one-copy': 'amber',
  'no-second-copy': 'red',
  'pair-apart': 'red',
  'no-majority': 'red',
  'cut-off': 'red',
  superseded: 'red',
};

const NO_MAJORITY_CONDITIONS: readonly ClusterCondition[] = ['pair-apart', 'no-majority', 'cut-off'];

const isAlerting = (condition: ClusterCondition): condition is AlertingCondition =>
  Object.hasOwn(SEVERITY, condition);

const joinNames = (members: readonly { readonly name: string }[], separator = ', '): string =>
  members.map(({ name }) => name).join(separator);

/** Null if the condition needs no alert of its own. `reason`: why no changes can be made. */
export function conditionAlert({ condition, members }: ClusterSummary, reason: string): Alert | null {
  if (!isAlerting(condition)) return null;
  const down = members.filter(({ alive }) => alive === false);
  const lacksMajority = NO_MAJORITY_CONDITIONS.includes(condition);
  // Name the member that the operator should start first; gateways come before witnesses.
  const candidates = lacksMajority ? down.filter(isVoting) : down;
  const firstToStart = candidates.find(({ role }) => role !== 'witness') ?? candidates[0];
  const params = {
    names: joinNames(down),
    first: firstToStart?.name ?? '',
    dead: joinNames(down, ','),
    reason,
  };
  if (lacksMajority && firstToStart?.role === 'witness')
    return createAlert(SEVERITY[condition], condition, { ...params, context: 'witness' });
  if (!lacksMajority || firstToStart) return createAlert(SEVERITY[condition], condition, params);
  const voters = members.filter(isVoting);
  if (condition === 'no-majority' && voters.length === 1 && voters[0]?.isSelf)
    return createAlert('red', condition, { ...params, dead: params.dead || 'none', context: 'alone' });
  // No voting member is known to be down, so none needs to be declared dead.
  return createAlert(SEVERITY[condition], condition, { ...params, context: 'etcd' });
}

export function memberAlerts(cluster: ClusterSummary, copies: ShadowCounts | null): Alert[] {
  return [
    ...(copies ? takeoverAlerts(cluster, copies) : []),
    ...cluster.members.flatMap(refusalAlerts),
    ...clockAlerts(cluster.members),
  ];
}

const formatTime = (ms: number): string => `${new Date(ms).toISOString().slice(0, 19).replace('T', ' ')} UTC`;

/** With a majority, the messages of a failed gateway are taken over within seconds. */
function takeoverAlerts({ condition, members }: ClusterSummary, copies: ShadowCounts): Alert[] {
  const { heldFor, takeover, takenOver } = copies;
  const alerts: Alert[] = [];
  if (takenOver > 0) {
    const names = joinNames(members.filter((member) => !member.isSelf && isVoting(member)));
    alerts.push(createAlert('amber', 'mails-taken-over', { count: takenOver, names }));
  }
  if (!NO_MAJORITY_CONDITIONS.includes(condition) || takeover?.outlook === 'done') return alerts;
  // Just after the voter stops responding, the standby does not know yet whether it will take over.
  if (condition === 'pair-apart' && takeover === null) return alerts;
  for (const { node, name, alive } of members) {
    const count = heldFor.find((entry) => entry.node === node)?.messages ?? 0;
    if (alive !== false || count === 0) continue;
    const atMs = takeover?.node === node ? takeover.atMs : null;
    const dueParams = atMs === null ? undefined : { context: 'due', time: formatTime(atMs) };
    alerts.push(createAlert(dueParams ? 'amber' : 'red', 'mails-stranded', { name, count, ...dueParams }));
  }
  return alerts;
}

export function offlineAlerts({ condition, offline, members }: ClusterSummary, nowMs: number): Alert[] {
  const { active, untilMs, changes: count, isStuck, upToDateAtMs } = offline;
  const alerts: Alert[] = [];
  const hasOtherVoters = members.some((member) => !member.isSelf && isVoting(member));
  if (upToDateAtMs !== null && hasOtherVoters && NO_MAJORITY_CONDITIONS.includes(condition))
    alerts.push(createAlert('amber', 'out-of-date', { time: formatTime(upToDateAtMs) }));
  if (untilMs !== null && NO_MAJORITY_CONDITIONS.includes(condition) && (active || nowMs >= untilMs)) {
    const params = { time: formatTime(untilMs), ...(!active && { context: 'ended' }) };
    alerts.push(
      createAlert(untilMs - nowMs < OFFLINE_CRITICAL_MS ? 'red' : 'amber', 'offline-limit', params),
    );
  }
  if (isStuck) alerts.push(createAlert('red', 'offline-changes', { count, context: 'stuck' }));
  else if (count > 0) alerts.push(createAlert('amber', 'offline-changes', { count }));
  return alerts;
}

function refusalAlerts({ name, isSelf, alive, refusal }: MemberSummary): Alert[] {
  if (isSelf || !alive || refusal === null) return [];
  if (refusal === 'disk-full') return [createAlert('amber', 'member-disk-full', { name })];
  return [createAlert('amber', refusal === 'drained' ? 'member-drained' : 'member-paused', { name })];
}

function clockAlerts(members: readonly MemberSummary[]): Alert[] {
  const clocks = members.flatMap(({ name, clockOffsetMs: offsetMs }) =>
    offsetMs === null ? [] : { name, offsetMs },
  );
  return findClockDrifts(clocks).map(({ clock, aheadMs, reference, suspects }) =>
    createAlert(Math.abs(aheadMs) < DRIFT_CRITICAL_MS ? 'amber' : 'red', 'clock-drift', {
      name: clock.name,
      difference: formatDifference(Math.abs(aheadMs)),
      others: joinNames(reference),
      suspects: joinNames(suspects),
      ...(aheadMs < 0 && { context: 'behind' }),
    }),
  );
}

/** With unit symbols, which need no translation. */
function formatDifference(ms: number): string {
  if (ms >= 3 * DAY_MS) return `${Math.round(ms / DAY_MS)} d`;
  return ms >= 3 * HOUR_MS ? `${Math.round(ms / HOUR_MS)} h` : `${Math.round(ms / MINUTE_MS)} min`;
}

/** The cluster's status reports these in more detail, or they are about the past. */
const HIDDEN_ON_CLUSTER_PAGE = [
  'log-notice',
  'engine-down',
  'engine-large',
  'gateway-twice',
  'mails-uncopied',
  'possible-doubles',
];

/** These are resolved on other pages, but affect a failover. */
const SHOWN_ON_CLUSTER_PAGE = [
  'mails-waiting',
  'gateway-draining',
  'gateway-stopped',
  'settings-not-applied',
  'hsm-key-single',
  'hsm-key-lost',
];

/** Whether `sealgate cluster` and the Cluster page show the alert. */
export function isClusterAlert({ code, page, severity }: Alert): boolean {
  if (code === 'spool-nearly-full') return severity === 'red';
  if (SHOWN_ON_CLUSTER_PAGE.includes(code)) return true;
  return page === '/cluster' && !HIDDEN_ON_CLUSTER_PAGE.includes(code);
}
