/**
 * Probes the other gateways directly, so that their state is known without a majority too: whether each responds, what its
 * clock says, and whether it can accept mail. The time comes from the `Date` field, which earlier versions send with their 404.
 */
import { statfsSync } from 'node:fs';
import { z } from 'zod';
import { RUN_LEVELS } from '#domain/admin/system/machine-events.ts';
import { parseJsonOrNull } from '#domain/kernel/parse-json.ts';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import type { PeerClient } from '#node/cluster/peer/link/peer-client.ts';
import { jsonReply, type PeerRoute } from '#node/cluster/peer/link/peer-route.ts';
import { writeClockComparison } from '#node/platform/clock/clock-watch.ts';
import { watchRunLevel } from '#node/platform/levels/run-level.ts';
import type { ProcessContext } from '#node/platform/runtime/running-process.ts';
import type { Job } from '#node/platform/runtime/scheduler.ts';
import { type ClusterView, listOtherGateways } from '#node/storage/ledger/cluster-port.ts';

const INTERVAL_MS = 2000;
const TIMEOUT_MS = 3000; // Also limits the error of the clock comparison.
const CLOCK_READING_TTL_MS = 5 * MINUTE_MS; // A restart of the other gateway does not settle a disagreement.
const PUBLISH_INTERVAL_MS = 30_000; // Well within the clock tolerance, so that a process that starts finds a recent comparison.
const PUBLISH_THRESHOLD_MS = 3000; // More than the error of a comparison.
const HALF_SECOND_MS = 500; // `Date` is truncated to seconds.

const reportSchema = z.object({
  hasQuorum: z.boolean(),
  isDiskFull: z.boolean(),
  runLevel: z.enum(RUN_LEVELS),
});
type Report = z.infer<typeof reportSchema>;

export interface Probe {
  readonly node: string;
  readonly isResponsive: boolean;
  /** How far its clock is ahead of ours; null if unknown. */
  readonly clockOffsetMs: number | null;
  /** Null if it does not respond, or runs an earlier version. */
  readonly report: Report | null;
}

export function createGatewayProbes(
  { settings, layout, log }: ProcessContext,
  client: Pick<PeerClient, 'request'>,
  view: () => ClusterView | null,
): { readonly route: PeerRoute; readonly job: Job; latest(): readonly Probe[] } {
  const runLevel = watchRunLevel(layout, log);
  const clocks = new RemoteClocks();
  let probes: readonly Probe[] = [];
  let published = { atMs: 0, offsetsMs: [] as number[] };

  async function probe(node: string): Promise<Probe> {
    const sentMs = performance.now();
    const request = { method: 'GET', path: '/probe', timeoutMs: TIMEOUT_MS } as const;
    const response = await client.request(node, request).catch(() => null);
    clocks.record(node, response?.headers.date ?? '', sentMs);
    const report =
      reportSchema.safeParse(parseJsonOrNull(response?.body.toString('utf8') ?? '')).data ?? null;
    return { node, isResponsive: response !== null, clockOffsetMs: clocks.offsetMs(node), report };
  }

  async function run(): Promise<void> {
    const current = view();
    if (current === null) return;
    probes = await Promise.all(listOtherGateways(current).map(({ node }) => probe(node)));
    publishOffsets(probes.flatMap(({ clockOffsetMs }) => clockOffsetMs ?? []));
  }

  function publishOffsets(offsetsMs: number[]): void {
    const atMs = Date.now();
    const hasChanged =
      offsetsMs.length !== published.offsetsMs.length ||
      offsetsMs.some((offsetMs, i) => Math.abs(offsetMs - published.offsetsMs[i]!) > PUBLISH_THRESHOLD_MS);
    if (!hasChanged && Math.abs(atMs - published.atMs) < PUBLISH_INTERVAL_MS) return;
    writeClockComparison(layout, { atMs, offsetsMs });
    published = { atMs, offsetsMs };
  }

  async function handle(): ReturnType<PeerRoute['handle']> {
    const { bavail, bsize } = statfsSync(layout.root);
    const isDiskFull = bavail * bsize < settings.receive.freeBytesMin;
    return jsonReply({
      hasQuorum: view()?.quorum === true,
      isDiskFull,
      runLevel: runLevel(),
    } satisfies Report);
  }

  return {
    route: { method: 'GET', prefix: 'probe', handle },
    job: { name: 'probe the other gateways', intervalMs: INTERVAL_MS, run, runAtStart: true, detached: true },
    latest: () => probes,
  };
}

/** The last reading of each gateway's clock. It is kept with our monotonic time, so that it stays valid if our clock is set. */
class RemoteClocks {
  readonly #readings = new Map<string, { readonly remoteMs: number; readonly monotonicMs: number }>();

  /** `date` is the field of a response that has just arrived, to a request sent at the monotonic time `sentMs`. */
  record(node: string, date: string, sentMs: number): void {
    const remoteMs = Date.parse(date) + HALF_SECOND_MS;
    const roundTripMs = performance.now() - sentMs;
    // The round trip exceeds the timeout only if this process was stalled.
    if (!Number.isNaN(remoteMs) && roundTripMs <= TIMEOUT_MS)
      this.#readings.set(node, { remoteMs, monotonicMs: sentMs + roundTripMs / 2 });
  }

  /** How far its clock is ahead of ours; null without a recent reading. */
  offsetMs(node: string): number | null {
    const reading = this.#readings.get(node);
    const ageMs = performance.now() - (reading?.monotonicMs ?? 0);
    return reading && ageMs < CLOCK_READING_TTL_MS ? Math.round(reading.remoteMs + ageMs - Date.now()) : null;
  }
}
