/**
 * Finds what this gateway's copy of the event log lacks. An export states it, so that nobody takes an intact file for a
 * complete history.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { z } from 'zod';
import type { Head } from '#consensus/event-log.ts';
import { CLUSTER_STREAM } from '#domain/cluster/cluster.ts';
import { divergenceId, divergenceStream } from '#domain/cluster/divergence.ts';
import type { MissingEvents } from '#node/admin/audit/export-format.ts';
import type { PeerProxyClient } from '#node/cluster/peer/peer-proxy-client.ts';
import {
  definePeerRequest,
  type PeerHandler,
  peerHandler,
  sendRequest,
} from '#node/cluster/requests/gateway-requests.ts';
import type { ProcessContext } from '#node/platform/runtime/running-process.ts';
import { withTimeout } from '#node/platform/runtime/timeout.ts';
import { type ClusterPort, listOtherGateways } from '#node/storage/ledger/cluster-port.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import { countPendingEvents } from '#node/storage/pending/pending-files.ts';
import { GatewaysProjection } from '#projections/gateways.ts';

const MAJORITY_TIMEOUT_MS = 3000; // A user is waiting, and a majority responds in milliseconds.
const CATCH_UP_TIMEOUT_MS = 2000;
const RECORD_TIMEOUT_MS = 1000;
const POLL_MS = 50;

/** The number of offline changes and pending records on a gateway. */
const COUNT_UNRECORDED = definePeerRequest('count-unrecorded', z.object({}), z.number().int().nonnegative());

export interface MissingEventsDeps extends Pick<ProcessContext, 'layout'> {
  readonly ledger: Pick<LedgerPort, 'status' | 'head' | 'read' | 'readStream' | 'offline'>;
  readonly cluster: Pick<ClusterPort, 'view'>;
  readonly peerProxy: Pick<PeerProxyClient, 'adminRequest'>;
}

type LocalDeps = Pick<MissingEventsDeps, 'layout' | 'ledger'>;

/** Call it before reading the log: an event that is recorded in between is then reported as missing, and never lost silently. */
export async function findMissingEvents(deps: MissingEventsDeps): Promise<MissingEvents[]> {
  const { ledger } = deps;
  const [{ changes, pending }, elsewhere] = await Promise.all([
    countUnrecorded(deps),
    queryOtherGateways(deps),
  ]);
  const lag = await findLag(deps);
  const gateways = new GatewaysProjection();
  for (const event of await ledger.readStream(CLUSTER_STREAM)) gateways.apply(event);
  // Dismissing a divergence removes it from the list.
  for (const id of gateways.divergences.map(divergenceId))
    for (const event of await ledger.readStream(divergenceStream(id))) gateways.apply(event);
  return [
    ...(lag ? [lag] : []),
    // Without a majority, the statement already covers all other gateways.
    ...(lag?.kind === 'no-majority' ? [] : elsewhere),
    ...(changes > 0 ? [{ kind: 'offline-changes', count: changes } as const] : []),
    ...(pending > 0 ? [{ kind: 'pending-records', count: pending } as const] : []),
    ...gateways.divergences.map(
      ({ node, events }) => ({ kind: 'diverged-events', node, count: events }) as const,
    ),
  ];
}

export const unrecordedCountHandler = (deps: LocalDeps): PeerHandler =>
  peerHandler(COUNT_UNRECORDED, async () => {
    const { changes, pending } = await countUnrecorded(deps);
    return changes + pending;
  });

/** A gateway that has just returned is up, but has not yet merged what it did offline. */
async function queryOtherGateways({ cluster, peerProxy }: MissingEventsDeps): Promise<MissingEvents[]> {
  const view = await cluster.view();
  const results = listOtherGateways(view).map(async ({ node, alive }): Promise<MissingEvents[]> => {
    const count = view.quorum && alive ? await sendRequest(peerProxy, node, COUNT_UNRECORDED, {}) : null;
    if (count === null) return [{ kind: 'absent-gateway', node }];
    return count > 0 ? [{ kind: 'other-gateway', node, count }] : [];
  });
  return (await Promise.all(results)).flat();
}

/** A busy gateway often has a few records on their way to the log, so they get a moment to arrive. */
async function countUnrecorded(deps: LocalDeps): Promise<{ changes: number; pending: number }> {
  const { ledger, layout } = deps;
  const { writable } = await ledger.status();
  const deadline = performance.now() + RECORD_TIMEOUT_MS;
  for (; ; await sleep(POLL_MS)) {
    const pending = countPendingEvents(layout);
    const { changes } = await ledger.offline.status();
    if (changes + pending === 0 || !writable || performance.now() > deadline) return { changes, pending };
  }
}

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
