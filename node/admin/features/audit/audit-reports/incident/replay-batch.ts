/** Has every gateway, and every copy of a lost one's history, replay a batch of decisions with today's rules. */
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import type { ReplayOutcome } from '#node/history/decisions/replay-page.ts';
import type { QueryGateways } from '#node/history/traces/queries/cluster-traces.ts';
import { DECISION_TIMES_MAX } from '#node/history/traces/queries/trace-query.ts';

const TIMEOUT_MS = 60_000;
/** A record is dated when the rules are applied, and the trace when the message is accepted and when it is queued. */
const MARGIN_MS = 10 * MINUTE_MS;

export interface PastDecision {
  readonly spoolId: string;
  readonly recipient: string;
  /** The log position of the rule set that decided. */
  readonly position: string;
  readonly acceptedAtMs: number;
  readonly decidedAtMs: number;
}

const toKey = (spoolId: string, position: string, recipient: string): string =>
  `${spoolId} ${position} ${recipient}`;

/**
 * One outcome for each decision, or undefined if its record was not found. If a message was decided again, its last
 * decision counts. `todayPosition` is that of the newest publication.
 */
export async function replayBatch(
  queryGateways: QueryGateways,
  decisions: readonly PastDecision[],
  todayPosition: string,
  signal: AbortSignal,
): Promise<(ReplayOutcome | undefined)[]> {
  const keys = decisions.map(({ spoolId, position, recipient }) => toKey(spoolId, position, recipient));
  const found = new Map<string, { atMs: number; outcome?: ReplayOutcome | undefined }>(
    keys.map((key) => [key, { atMs: 0 }]),
  );
  const ranges = toRanges(decisions.flatMap(({ acceptedAtMs, decidedAtMs }) => [acceptedAtMs, decidedAtMs]));
  for (let fromFileMs = 0; ranges.length > 0 && fromFileMs !== Infinity;) {
    signal.throwIfAborted();
    const query = { ask: 'replay-today', position: todayPosition, ranges, fromFileMs } as const;
    const pages = (await queryGateways(query, TIMEOUT_MS)).flatMap(
      ({ sources }) => sources?.[0]?.replayed ?? [],
    );
    for (const page of pages)
      for (const [spoolId, recipient, atMs, position, index] of page.decisions) {
        const key = toKey(spoolId, position, recipient);
        if (atMs >= (found.get(key)?.atMs ?? Infinity))
          found.set(key, { atMs, outcome: page.outcomes[index] });
      }
    fromFileMs = Math.min(...pages.map(({ nextFileMs }) => nextFileMs ?? Infinity));
  }
  return keys.map((key) => found.get(key)?.outcome);
}

/** Covers the times with as many periods as a query allows. */
function toRanges(times: readonly number[]): [fromMs: number, toMs: number][] {
  const sorted = times.toSorted((a, b) => a - b);
  for (let gapMs = MARGIN_MS; ; gapMs *= 2) {
    const ranges: [number, number][] = [];
    for (const atMs of sorted) {
      const last = ranges.at(-1);
      if (last && atMs - last[1] <= gapMs) last[1] = atMs + MARGIN_MS;
      else ranges.push([atMs - MARGIN_MS, atMs + MARGIN_MS]);
    }
    if (ranges.length <= DECISION_TIMES_MAX) return ranges;
  }
}
