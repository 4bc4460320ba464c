/** Determines the periods for which a report lacks the counts of a current or former gateway. */

import { CLUSTER_STREAM, clusterDecider } from '#domain/cluster/cluster.ts';
import type { ClusterEvent } from '#domain/cluster/cluster-messages.ts';
import { decodeEvent } from '#domain/kernel/decider.ts';
import { HOUR_MS } from '#domain/kernel/time-units.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import type { HistoryCopy } from '#node/cluster/requests/history-copies.ts';
import type { Period } from './count-rows.ts';
import type { LocalReport } from './local-reports.ts';
import type { ReportGap } from './reports-types.ts';

/** A new gateway begins to count shortly after its first event. */
const STARTUP_GRACE_MS = HOUR_MS;

interface ReportSources {
  /** `part` is null for a gateway that did not respond. */
  readonly gatewayReports: readonly { node: string; name: string; part: LocalReport | null }[];
  readonly copies: readonly HistoryCopy[];
  /** The reports that were read from copies, for the gateways that did not respond. */
  readonly copied: readonly { copy: HistoryCopy; result: LocalReport }[];
  readonly history: Awaited<ReturnType<typeof loadMembershipHistory>>;
}

/** The parts of `period` for which a gateway's counts are missing. */
export function findGaps(
  { gatewayReports, copies, copied, history }: ReportSources,
  period: Period,
): ReportGap[] {
  const findCopy = (node: string) => copied.find(({ copy }) => !copy.endedBy && copy.nodes.includes(node));
  const gaps: ReportGap[] = [];
  const addGap = (kind: ReportGap['kind'], gateway: string, { fromMs, untilMs }: Period): void => {
    const overlap = { fromMs: Math.max(fromMs, period.fromMs), untilMs: Math.min(untilMs, period.untilMs) };
    if (overlap.fromMs < overlap.untilMs) gaps.push({ kind, gateway, ...overlap });
  };
  const addUncounted = (name: string, joinedAtMs: number, part?: LocalReport): void => {
    for (const { fromMs, untilMs } of part?.gaps ?? [])
      if (fromMs > 0 || untilMs > joinedAtMs + STARTUP_GRACE_MS)
        addGap('no-records', name, { fromMs: Math.max(fromMs, joinedAtMs), untilMs });
  };
  for (const { node, name, part } of gatewayReports) {
    const joinedAtMs = history.current.get(node)?.fromMs ?? history.installedAtMs;
    const { copy, result } = findCopy(node) ?? {};
    if (!part) addGap('unreachable', name, { fromMs: copy?.untilMs ?? joinedAtMs, untilMs: Infinity });
    addUncounted(name, joinedAtMs, part ?? result);
  }
  for (const { node, name, fromMs, untilMs, wasDrained } of history.removed) {
    // A gateway that has joined again still has its counts.
    if (copies.some(({ nodes }) => nodes.includes(node) && nodes.at(-1) !== node)) continue;
    const { copy, result } = findCopy(node) ?? {};
    addUncounted(name, fromMs, result);
    // A gateway that stopped responding may have gone on handling mail.
    if (!wasDrained || !copy?.isFinal) addGap('removed', name, { fromMs: copy?.untilMs ?? fromMs, untilMs });
  }
  for (const { copy, result } of copied) {
    const { nodes, endedBy, untilMs } = copy;
    if (!endedBy) continue;
    const node = nodes.at(-1)!;
    const { name = node } =
      history.current.get(node) ?? history.removed.find((other) => other.node === node) ?? {};
    for (const gap of result.gaps) if (gap.untilMs > endedBy.backupAtMs) addGap('no-records', name, gap);
    addGap('no-records', name, { fromMs: untilMs, untilMs: endedBy.atMs });
  }
  return gaps;
}

export interface MembershipDeps extends Pick<ServiceDeps, 'nowMs'> {
  readonly ledger: Pick<ServiceDeps['ledger'], 'read' | 'readStream'>;
}

/** When each gateway, current or removed, could have handled mail. */
export async function loadMembershipHistory({ ledger, nowMs }: MembershipDeps) {
  const [[first], events] = await Promise.all([ledger.read(1n, 1), ledger.readStream(CLUSTER_STREAM)]);
  const installedAtMs = first?.atMs ?? nowMs();
  const current = new Map<string, { name: string; fromMs: number }>();
  const removed: (Period & { node: string; name: string; wasDrained: boolean })[] = [];
  let draining: string | null = null;
  for (const event of events.map((stored) => decodeEvent<ClusterEvent>(clusterDecider, stored))) {
    if (event.type === 'GatewayAdmitted') {
      const isFounder = current.size + removed.length === 0;
      current.set(event.node, { name: event.name, fromMs: isFounder ? installedAtMs : event.at });
    } else if (event.type === 'DepartureBegun') {
      draining = event.node;
    } else if (event.type === 'DepartureCalledOff' || event.type === 'DepartureGivenUp') {
      draining = null;
    } else if (event.type === 'GatewayRemoved') {
      const gateway = current.get(event.node);
      const wasDrained = draining === event.node;
      if (gateway) removed.push({ ...gateway, node: event.node, untilMs: event.at, wasDrained });
      current.delete(event.node);
    }
  }
  return { installedAtMs, current, removed };
}
