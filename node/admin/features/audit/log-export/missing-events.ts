/**
 * Finds what this gateway's copy of the event log lacks. An export states it, so that nobody takes an intact file for a
 * complete history.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Head } from '#consensus/event-log.ts';
import { CLUSTER_STREAM } from '#domain/cluster/cluster.ts';
import { divergenceId, divergenceStream } from '#domain/cluster/divergence.ts';
import type { MissingEvents } from '#node/admin/audit/export-format.ts';
import { listPendingDisclosures } from '#node/admin/audit/record-disclosure.ts';
import { countStoredEntries } from '#node/admin/features/access/operators/local-store.ts';
import { readPendingActions } from '#node/admin/features/system/host/action-record.ts';
import { readFileEdits } from '#node/admin/features/system/settings/file-edits-state.ts';
import { readPipelineState } from '#node/mail/protect/spool/pipeline-state.ts';
import type { ProcessContext } from '#node/platform/runtime/running-process.ts';
import { withTimeout } from '#node/platform/runtime/timeout.ts';
import { type ClusterPort, listOtherGateways } from '#node/storage/ledger/cluster-port.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import { GatewaysProjection } from '#projections/gateways.ts';

const MAJORITY_TIMEOUT_MS = 3000; // A user is waiting, and a majority responds in milliseconds.
const CATCH_UP_TIMEOUT_MS = 2000;
const POLL_MS = 50;

export interface MissingEventsDeps extends Pick<ProcessContext, 'layout'> {
  readonly ledger: Pick<LedgerPort, 'status' | 'head' | 'read' | 'readStream' | 'offline'>;
  readonly cluster: Pick<ClusterPort, 'view'>;
}

/** Call it before reading the log: an event that is recorded in between is then reported as missing, and never lost silently. */
export async function findMissingEvents(deps: MissingEventsDeps): Promise<MissingEvents[]> {
  const { ledger, cluster } = deps;
  const pending = countPendingRecords(deps);
  const { changes } = await ledger.offline.status();
  const lag = await findLag(deps);
  const view = await cluster.view();
  // Without a majority, the gateway does not know which of the others are up.
  const absent = lag?.kind === 'no-majority' ? [] : listOtherGateways(view).filter(({ alive }) => !alive);
  const gateways = new GatewaysProjection();
  for (const event of await ledger.readStream(CLUSTER_STREAM)) gateways.apply(event);
  // Dismissing a divergence removes it from the list.
  for (const id of gateways.divergences.map(divergenceId))
    for (const event of await ledger.readStream(divergenceStream(id))) gateways.apply(event);
  return [
    ...(lag ? [lag] : []),
    ...absent.map(({ node }) => ({ kind: 'absent-gateway', node }) as const),
    ...(changes > 0 ? [{ kind: 'offline-changes', count: changes } as const] : []),
    ...(pending > 0 ? [{ kind: 'pending-records', count: pending } as const] : []),
    ...gateways.divergences.map(
      ({ node, events }) => ({ kind: 'diverged-events', node, count: events }) as const,
    ),
  ];
}

/** What this gateway has done, and keeps on disk until the log accepts it. */
const countPendingRecords = ({ layout }: MissingEventsDeps): number =>
  listPendingDisclosures(layout).length +
  readPendingActions({ layout }).length +
  (readFileEdits(layout)?.pending.length ?? 0) +
  countStoredEntries(layout, 'sessions') +
  readPipelineState(layout).facts;

async function findLag(deps: MissingEventsDeps): Promise<MissingEvents | null> {
  const { ledger } = deps;
  const { mode, writeBlocker } = await ledger.status();
  if (mode === 'single') return null;
  // The status notices a lost majority only after some seconds, so ask the majority too.
  const majorityHead =
    writeBlocker === null || writeBlocker === 'disk'
      ? await withTimeout(ledger.head('quorum'), MAJORITY_TIMEOUT_MS).catch(() => null)
      : null;
  if (!majorityHead) return { kind: 'no-majority', sinceMs: await findLastContactMs(deps) };
  const count = await countEventsBehind(deps, majorityHead);
  return count > 0 ? { kind: 'behind', count } : null;
}

/** An event that another gateway has just recorded arrives in a moment. */
async function countEventsBehind({ ledger }: MissingEventsDeps, { position }: Head): Promise<number> {
  const deadline = performance.now() + CATCH_UP_TIMEOUT_MS;
  for (; ; await sleep(POLL_MS)) {
    const behind = Number(position - (await ledger.head()).position);
    if (behind <= 0 || performance.now() > deadline) return behind;
  }
}

/** Falls back to the time of the newest event, which a majority has confirmed. */
async function findLastContactMs({ ledger }: MissingEventsDeps): Promise<number> {
  const { upToDateAtMs } = await ledger.offline.status();
  if (upToDateAtMs) return upToDateAtMs;
  const [newest] = await ledger.read((await ledger.head()).position, 1);
  return newest?.atMs ?? 0;
}
