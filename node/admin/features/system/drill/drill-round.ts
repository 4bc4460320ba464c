/**
 * One round of a failover drill: this gateway takes itself out of service, and measures how long the service address
 * takes to lead to the others. The probes start here because they then cross the network, as clients do.
 *
 * The run level that it sets expires, so the gateway returns even if this process is killed.
 */
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { DrillMeasurement } from '#domain/admin/system/drill-report.ts';
import { type RecordDeps, recordAction } from '#node/admin/features/system/host/action-record.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import { bracketHost } from '#node/platform/config/bracket-host.ts';
import { readRunLevel, writeRunLevel } from '#node/platform/levels/run-level.ts';
import { type Endpoint, type KnownGateway, probe } from './probe.ts';

export interface RoundTiming {
  readonly intervalMs: number;
  /** Consecutive responses from other gateways that prove the failover. Their time span exceeds the run level's delay. */
  readonly requiredResponses: number;
  readonly limitMs: number;
}

interface RoundTargets {
  readonly endpoints: readonly Endpoint[];
  readonly gateways: readonly KnownGateway[];
}

export const ROUND_TIMING: RoundTiming = { intervalMs: 400, requiredResponses: 8, limitMs: 30_000 };
const EXPIRY_MARGIN_MS = 5000;

export const formatEndpoint = ({ host, port }: Endpoint): string => `${bracketHost(host)}:${port}`;

/** Returns null if an operator has changed the run level, before or during the round. */
export async function runRound(
  deps: RecordDeps,
  { endpoints, gateways }: RoundTargets,
  actor: Actor,
  timing = ROUND_TIMING,
): Promise<DrillMeasurement[] | null> {
  const { layout, settings } = deps;
  if ((readRunLevel(layout)?.level ?? 'running') !== 'running') return null;
  const sinceMs = Date.now();
  const reason = `failover drill: ${actor.reason}`;
  const recordLevel = (level: 'draining' | 'running') =>
    recordAction(
      deps,
      { type: 'RunLevelSet', level },
      { ...actor, reason, requestId: randomUUID(), atMs: Date.now() },
    );
  const untilMs = sinceMs + timing.limitMs + EXPIRY_MARGIN_MS;
  writeRunLevel(layout, { level: 'draining', sinceMs, untilMs, actor: actor.actor, reason });
  const [measurements] = await Promise.all([
    Promise.all(endpoints.map((endpoint) => measure(endpoint, settings.node, gateways, timing))),
    recordLevel('draining'),
  ]);
  const latest = readRunLevel(layout);
  if (latest !== null && latest.untilMs !== untilMs) return null;
  writeRunLevel(layout, { level: 'running', sinceMs: Date.now(), actor: actor.actor, reason });
  await recordLevel('running');
  return measurements;
}

async function measure(
  endpoint: Endpoint,
  self: string,
  gateways: readonly KnownGateway[],
  { intervalMs, requiredResponses, limitMs }: RoundTiming,
): Promise<DrillMeasurement> {
  const startMs = performance.now();
  const elapsedMs = (): number => Math.round(performance.now() - startMs);
  let streak: { atMs: number; gateway: string | null }[] = [];
  let isServedBySelf = false;
  while (streak.length < requiredResponses && elapsedMs() < limitMs) {
    const response = await probe(endpoint, gateways);
    isServedBySelf = response.kind === 'served' && response.gateway === self;
    if (response.kind !== 'served' || isServedBySelf) streak = [];
    else streak.push({ atMs: elapsedMs(), gateway: response.gateway });
    await sleep(intervalMs);
  }
  return {
    service: endpoint.service,
    endpoint: formatEndpoint(endpoint),
    failoverMs: streak.length < requiredResponses ? null : streak[0]!.atMs,
    answeredBy: isServedBySelf ? [self] : [...new Set(streak.flatMap(({ gateway }) => gateway ?? []))],
  };
}
