/** Adds up the counts of all gateways, current and former, and determines what is missing from them. */

import { CLUSTER_STREAM, clusterDecider } from '#domain/cluster/cluster.ts';
import type { ClusterEvent } from '#domain/cluster/cluster-messages.ts';
import { decodeEvent } from '#domain/kernel/decider.ts';
import { HOUR_MS } from '#domain/kernel/time-units.ts';
import { requireKnownOrganisation, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { PEER_ACTION_TIMEOUT_MS, type PeerProxyClient } from '#node/cluster/peer/peer-proxy-client.ts';
import { type PeerRequest, sendRequest } from '#node/cluster/requests/gateway-requests.ts';
import {
  type HistoryCopy,
  type ListHistoryCopies,
  readMissingHistories,
} from '#node/cluster/requests/history-copies.ts';
import type { OtherGateways } from '#node/cluster/requests/other-gateways.ts';
import { createFlowQuery, type FlowRange } from '#node/history/traces/flow/flow-steps.ts';
import { resolveTimeZone } from '#node/platform/config/time-zone.ts';
import { addCounts, emptyCounts, type Period } from './count-rows.ts';
import { addRow, type LocalReport, type LocalReports, MONTH_REPORT, STEPS_REPORT } from './local-reports.ts';
import { type ReportDirection, sumCounts } from './report-methods.ts';
import { addMonths, monthStartMs, toMonth, utcOffsetMinutes } from './report-month.ts';
import type { MonthlyReport, MonthlyReportRequest, ProtectionSummary, ReportGap } from './reports-types.ts';

const TOP_DOMAINS = 8;
/** A new gateway begins to count shortly after its first event. */
const STARTUP_GRACE_MS = HOUR_MS;

export interface ReportDeps extends Pick<ServiceDeps, 'settings' | 'models' | 'nowMs'> {
  readonly ledger: Pick<ServiceDeps['ledger'], 'read' | 'readStream'>;
  readonly gateways: Pick<OtherGateways, 'queryAll' | 'self'>;
  readonly peerProxy: Pick<PeerProxyClient, 'adminRequest'>;
  readonly localReports: LocalReports;
  readonly listHistoryCopies: ListHistoryCopies;
}

export async function buildMonthlyReport(
  deps: ReportDeps,
  request: MonthlyReportRequest,
): Promise<MonthlyReport> {
  const timeZone = resolveTimeZone(deps.settings);
  const currentMonth = toMonth(deps.nowMs(), timeZone);
  const { month = currentMonth, by } = request;
  const organisation =
    request.organisation === undefined ? null : requireKnownOrganisation(deps.models, request.organisation);
  const fromMs = monthStartMs(month, timeZone);
  const untilMs = monthStartMs(addMonths(month, 1), timeZone);
  const query = { month, by, organisation };
  const { parts, gaps, installedAtMs } = await collectReports(
    deps,
    MONTH_REPORT,
    deps.localReports.month,
    query,
    {
      fromMs,
      untilMs,
    },
  );
  const merged = new Map<string, LocalReport['rows'][number]>();
  for (const { direction, domain, counts } of parts.flatMap(({ rows }) => rows))
    addRow(merged, direction, domain, counts);
  const rows = [...merged.values()]
    .map(({ direction, domain, counts }) => ({ direction, domain, ...sumCounts([counts]) }))
    .filter(({ total }) => total > 0)
    .sort(
      (a, b) =>
        b.direction.localeCompare(a.direction) ||
        b.total - a.total ||
        (a.domain ?? '').localeCompare(b.domain ?? ''),
    );
  const sumDirection = (direction: ReportDirection) =>
    sumCounts(rows.filter((row) => row.direction === direction));
  const firstMs = Math.min(installedAtMs, ...parts.map((part) => part.gaps[0]?.untilMs ?? Infinity));
  const months = [currentMonth];
  while (months.at(-1)! > toMonth(firstMs, timeZone)) months.push(addMonths(months.at(-1)!, -1));
  const totals = { outgoing: sumDirection('outgoing'), incoming: sumDirection('incoming') };
  return { month, months, timeZone, fromMs, untilMs, by, organisation, ...totals, rows, gaps };
}

export async function buildProtectionSummary(deps: ReportDeps, range: FlowRange): Promise<ProtectionSummary> {
  const nowMs = deps.nowMs();
  const { ask: _, ...query } = createFlowQuery(
    range,
    nowMs,
    utcOffsetMinutes(nowMs, resolveTimeZone(deps.settings)),
  );
  const fromMs = query.firstHour * HOUR_MS;
  const stepMs = query.stepHours * HOUR_MS;
  const { parts, gaps } = await collectReports(deps, STEPS_REPORT, deps.localReports.steps, query, {
    fromMs,
    untilMs: nowMs,
  });
  const steps = Array.from({ length: query.steps }, (_, step) => {
    const sumDirection = (direction: ReportDirection) =>
      sumCounts(parts.map((part) => part.steps[step]?.[direction] ?? {}));
    return {
      fromMs: fromMs + step * stepMs,
      outgoing: sumDirection('outgoing'),
      incoming: sumDirection('incoming'),
    };
  });
  const domains = emptyCounts();
  for (const { unencrypted } of parts) addCounts(domains, Object.fromEntries(unencrypted));
  return {
    fromMs,
    stepMs,
    steps,
    outgoing: sumCounts(steps.map(({ outgoing }) => outgoing)),
    incoming: sumCounts(steps.map(({ incoming }) => incoming)),
    unencrypted: Object.entries(domains)
      .map(([domain, count]) => ({ domain, count }))
      .sort((a, b) => b.count - a.count || a.domain.localeCompare(b.domain))
      .slice(0, TOP_DOMAINS),
    gaps,
  };
}

async function collectReports<Query extends object>(
  deps: ReportDeps,
  request: PeerRequest<Query, LocalReport | null>,
  loadLocalReport: (query: Query) => Promise<LocalReport | null>,
  query: Query,
  period: Period,
) {
  const { gateways, peerProxy, settings } = deps;
  const [localReport, responses, copies, history] = await Promise.all([
    loadLocalReport(query),
    gateways.queryAll((node) => sendRequest(peerProxy, node, request, query, PEER_ACTION_TIMEOUT_MS)),
    deps.listHistoryCopies(),
    loadMembershipHistory(deps),
  ]);
  const self = gateways.self();
  const gatewayReports = [
    { node: self.node, name: self.name || settings.node, part: localReport },
    ...responses.map(({ response, ...gateway }) => ({ ...gateway, part: response })),
  ];
  const responding = gatewayReports.flatMap(({ node, part }) => (part ? node : []));
  const copied = await readMissingHistories(copies, responding, ({ holder, origin }) =>
    holder === null
      ? loadLocalReport({ ...query, origin })
      : sendRequest(peerProxy, holder, request, { ...query, origin }, PEER_ACTION_TIMEOUT_MS),
  );
  const gaps = findGaps({ gatewayReports, copies, copied, history }, period);
  return {
    parts: [...gatewayReports.flatMap(({ part }) => part ?? []), ...copied.map(({ result }) => result)],
    gaps,
    installedAtMs: history.installedAtMs,
  };
}

interface ReportSources {
  /** `part` is null for a gateway that did not respond. */
  readonly gatewayReports: readonly { node: string; name: string; part: LocalReport | null }[];
  readonly copies: readonly HistoryCopy[];
  /** The reports that were read from copies, for the gateways that did not respond. */
  readonly copied: readonly { copy: HistoryCopy; result: LocalReport }[];
  readonly history: Awaited<ReturnType<typeof loadMembershipHistory>>;
}

/** The parts of `period` for which a gateway's counts are missing. */
function findGaps({ gatewayReports, copies, copied, history }: ReportSources, period: Period): ReportGap[] {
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

/** When each gateway, current or removed, could have handled mail. */
async function loadMembershipHistory({ ledger, nowMs }: ReportDeps) {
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
