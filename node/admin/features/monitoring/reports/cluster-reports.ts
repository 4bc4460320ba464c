/** Adds up the counts of all gateways, and determines what is missing from them. */

import { CLUSTER_STREAM, clusterDecider } from '#domain/cluster/cluster.ts';
import type { ClusterEvent } from '#domain/cluster/cluster-messages.ts';
import { decodeEvent } from '#domain/kernel/decider.ts';
import { HOUR_MS } from '#domain/kernel/time-units.ts';
import { type FlowRange, flowQuery } from '#node/admin/features/mail/messages/flow-steps.ts';
import { type PeerRequest, sendRequest } from '#node/admin/server/api/gateway-requests.ts';
import type { OtherGateways } from '#node/admin/server/api/other-gateways.ts';
import { knownOrganisation, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { type OthersClient, PEER_ACTION_TIMEOUT_MS } from '#node/cluster/peer/others-client.ts';
import { timeZoneOf } from '#node/platform/config/time-zone.ts';
import { addRow, type LocalReport, type LocalReports, MONTH_REPORT, STEPS_REPORT } from './local-reports.ts';
import { type ReportDirection, sumCounts } from './report-methods.ts';
import { addMonths, aheadOfUtcMinutes, monthOf, monthStartMs } from './report-month.ts';
import { addCounts, emptyCounts, type Period } from './report-tally.ts';
import type { MonthlyReport, MonthlyReportRequest, ProtectionSummary, ReportGap } from './reports-types.ts';

const TOP_DOMAINS = 8;
/** A new gateway begins to count shortly after its first event. */
const START_MS_MAX = HOUR_MS;

export interface ReportDeps extends Pick<ServiceDeps, 'settings' | 'models' | 'nowMs'> {
  readonly ledger: Pick<ServiceDeps['ledger'], 'read' | 'readStream'>;
  readonly gateways: Pick<OtherGateways, 'ask' | 'self'>;
  readonly others: Pick<OthersClient, 'waiting'>;
  readonly localReports: LocalReports;
}

export async function monthlyReport(deps: ReportDeps, request: MonthlyReportRequest): Promise<MonthlyReport> {
  const timeZone = timeZoneOf(deps.settings);
  const currentMonth = monthOf(deps.nowMs(), timeZone);
  const { month = currentMonth, by } = request;
  const organisation =
    request.organisation === undefined ? null : knownOrganisation(deps.models, request.organisation);
  const fromMs = monthStartMs(month, timeZone);
  const untilMs = monthStartMs(addMonths(month, 1), timeZone);
  const query = { month, by, organisation };
  const { parts, gaps, installedAtMs } = await collect(deps, MONTH_REPORT, deps.localReports.month, query, {
    fromMs,
    untilMs,
  });
  const merged = new Map<string, LocalReport['rows'][number]>();
  for (const { direction, domain, counts } of parts.flatMap(({ rows }) => rows))
    addRow(merged, direction, domain, counts);
  const rows = [...merged.values()]
    .map(({ direction, domain, counts }) => ({ direction, domain, ...sumCounts([counts]) }))
    .filter(({ total }) => total > 0)
    .sort((a, b) => b.direction.localeCompare(a.direction) || b.total - a.total);
  const totalOf = (direction: ReportDirection) =>
    sumCounts(rows.filter((row) => row.direction === direction));
  const firstMs = Math.min(installedAtMs, ...parts.map((part) => part.gaps[0]?.untilMs ?? Infinity));
  const months = [currentMonth];
  while (months.at(-1)! > monthOf(firstMs, timeZone)) months.push(addMonths(months.at(-1)!, -1));
  const totals = { outgoing: totalOf('outgoing'), incoming: totalOf('incoming') };
  return { month, months, timeZone, fromMs, untilMs, by, organisation, ...totals, rows, gaps };
}

export async function protectionSummary(deps: ReportDeps, range: FlowRange): Promise<ProtectionSummary> {
  const nowMs = deps.nowMs();
  const { ask: _, ...query } = flowQuery(range, nowMs, aheadOfUtcMinutes(nowMs, timeZoneOf(deps.settings)));
  const fromMs = query.firstHour * HOUR_MS;
  const stepMs = query.stepHours * HOUR_MS;
  const { parts, gaps } = await collect(deps, STEPS_REPORT, deps.localReports.steps, query, {
    fromMs,
    untilMs: nowMs,
  });
  const steps = Array.from({ length: query.steps }, (_, step) => {
    const sumOf = (direction: ReportDirection) =>
      sumCounts(parts.map((part) => part.steps[step]?.[direction] ?? {}));
    return { fromMs: fromMs + step * stepMs, outgoing: sumOf('outgoing'), incoming: sumOf('incoming') };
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

async function collect<Query extends object>(
  deps: ReportDeps,
  request: PeerRequest<Query, LocalReport>,
  ownPart: (query: Query) => Promise<LocalReport>,
  query: Query,
  period: Period,
) {
  const { gateways, others, settings } = deps;
  const [own, responses, history] = await Promise.all([
    ownPart(query),
    gateways.ask((node) => sendRequest(others, node, request, query, PEER_ACTION_TIMEOUT_MS)),
    membership(deps),
  ]);
  const self = gateways.self();
  const all = [
    { node: self.node, name: self.name || settings.node, part: own },
    ...responses.map(({ answer, ...gateway }) => ({ ...gateway, part: answer })),
  ];
  const gaps: ReportGap[] = [];
  const addGap = (kind: ReportGap['kind'], gateway: string, { fromMs, untilMs }: Period): void => {
    const overlap = { fromMs: Math.max(fromMs, period.fromMs), untilMs: Math.min(untilMs, period.untilMs) };
    if (overlap.fromMs < overlap.untilMs) gaps.push({ kind, gateway, ...overlap });
  };
  for (const { node, name, part } of all) {
    const beganMs = history.current.get(node)?.fromMs ?? history.installedAtMs;
    if (!part) addGap('unreachable', name, { fromMs: beganMs, untilMs: Infinity });
    for (const { fromMs, untilMs } of part?.gaps ?? [])
      if (fromMs > 0 || untilMs > beganMs + START_MS_MAX)
        addGap('no-records', name, { fromMs: Math.max(fromMs, beganMs), untilMs });
  }
  for (const { name, ...served } of history.removed) addGap('removed', name, served);
  return { parts: all.flatMap(({ part }) => part ?? []), gaps, installedAtMs: history.installedAtMs };
}

/** When each gateway, current or removed, could have handled mail. */
async function membership({ ledger, nowMs }: ReportDeps) {
  const [[first], events] = await Promise.all([ledger.read(1n, 1), ledger.readStream(CLUSTER_STREAM)]);
  const installedAtMs = first?.atMs ?? nowMs();
  const current = new Map<string, { name: string; fromMs: number }>();
  const removed: (Period & { name: string })[] = [];
  for (const event of events.map((stored) => decodeEvent<ClusterEvent>(clusterDecider, stored))) {
    if (event.type === 'GatewayAdmitted') {
      const isFounder = current.size + removed.length === 0;
      current.set(event.node, { name: event.name, fromMs: isFounder ? installedAtMs : event.at });
    } else if (event.type === 'GatewayRemoved') {
      const gateway = current.get(event.node);
      if (gateway) removed.push({ ...gateway, untilMs: event.at });
      current.delete(event.node);
    }
  }
  return { installedAtMs, current, removed };
}
