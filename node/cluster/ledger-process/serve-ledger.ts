/**
 * Serves the event log and the vault to this gateway's other processes: LedgerPort over a Unix socket.
 *
 * Events are sent in chunks of CHUNK_EVENTS or CHUNK_BYTES, whichever is reached first.
 */

import type { StoredEvent } from '#consensus/event-log.ts';
import type { LocalLog } from '#consensus/local-log.ts';
import { encodeRecordList } from '#consensus/record-list.ts';
import { redactEvents } from '#consensus/redact-events.ts';
import { isRedaction } from '#consensus/redaction.ts';
import { Lock } from '#domain/kernel/lock.ts';
import type { ClusterAdministration, ClusterCalls, OpenedLedger } from '#node/cluster/administration/port.ts';
import type { Handlers, Request } from '#node/platform/ipc/port.ts';
import type { ErrorListener, IpcService } from '#node/platform/ipc/server.ts';
import { collectGarbage } from '#node/platform/runtime/collect-garbage.ts';
import type { ClusterPort, ClusterView } from '#node/storage/ledger/cluster-port.ts';
import type { LedgerIdentity } from '#node/storage/ledger/log/identity.ts';
import { assertRedactionAllowed } from '#node/storage/ledger/log/redaction-rules.ts';
import type { OfflinePort } from '#node/storage/ledger/offline-port.ts';
import {
  CHUNK_BYTES,
  CHUNK_EVENTS,
  type LedgerCalls,
  type LedgerStreams,
  type WireChunk,
  type WireEvents,
} from '#node/storage/ledger/wire.ts';

const LARGE_SNAPSHOT_BYTES = 8 * 1024 * 1024; // Sending a snapshot leaves two copies in memory, so a larger one triggers garbage collection.
const LONG_TAIL_EVENTS = 5_000n; // Sending this many leaves about 100 MB of garbage that an idle process would not collect.
const GC_DELAY_MS = 1000;
const CHECKPOINTS_MAX = 1000; // Per response, at about 300 bytes each.

type HandlerGroup<Prefix extends string> = Pick<
  Handlers<ClusterCalls>,
  keyof ClusterCalls & `${Prefix}.${string}`
>;

type Push = (chunk: WireChunk) => Promise<void>;

/**
 * Runs one call at a time, because outsiders can trigger it. Callers that arrive meanwhile share the next call, so no
 * result is stale.
 */
function coalesce<T>(call: () => Promise<T>): () => Promise<T> {
  const lock = new Lock();
  let next: Promise<T> | null = null;
  return () => {
    next ??= lock.run(() => {
      next = null;
      return call();
    });
    return next;
  };
}

export function createLedgerService(
  { log, append, cluster, administration, signers }: OpenedLedger,
  offline: OfflinePort,
  identity: LedgerIdentity,
  onError: ErrorListener,
): IpcService<ClusterCalls, LedgerStreams> {
  const { clusterId, node, publicKey } = identity;
  const quorumHead = coalesce(() => log.head('quorum'));
  return {
    calls: {
      append: ({ batch, expect }) => {
        if (batch.some(isRedaction)) throw new TypeError('only the ledger records redactions');
        return append(batch, expect);
      },
      redact: ({ changes, meta }) =>
        redactEvents({ log, append, assertAllowed: assertRedactionAllowed }, changes, meta),
      lastRedaction: () => log.lastRedaction(),
      purge: () => log.purge(),
      read: (request) => readChunk(log, request),
      head: (level) => (level === 'quorum' ? quorumHead() : log.head('local')),
      status: () => log.status(),
      identity: () => ({ clusterId, node, publicKey }),
      signers: () => ({ ...signers(), [node]: publicKey }),
      checkpoints: ({ from, limit }) => log.checkpoints.list(from, Math.min(limit, CHECKPOINTS_MAX)),
      signExport: (request) => log.signExport(request?.statement),
      saveSnapshot: ({ name, head, data }) => log.snapshots.save(name, head, data),
      loadSnapshot: async ({ name }) => {
        const snapshot = await log.snapshots.load(name);
        if (snapshot && snapshot.data.length > LARGE_SNAPSHOT_BYTES)
          setTimeout(collectGarbage, GC_DELAY_MS).unref();
        return snapshot;
      },
      vaultGet: ({ name }) => log.vault.get(name),
      vaultPut: ({ name, value, onlyIfAbsent }) => log.vault.put(name, value, { onlyIfAbsent }),
      vaultDelete: ({ name }) => log.vault.delete(name),
      vaultReplace: ({ name, from, to }) => log.vault.replace(name, from, to),
      vaultNames: ({ prefix }) => log.vault.names(prefix),
      ...offlineCalls(offline),
      ...clusterCalls(cluster, administration),
    },
    streams: {
      subscribe: (request, push, signal) => pushTail(log, request, push, signal),
      readStream: (request, push) => pushStream(log, request, push),
      async copy(_, push) {
        for await (const chunk of log.copy()) await push(chunk);
      },
      'cluster.follow': (_, push, signal) => pushViews(cluster, push, signal),
    },
    onError,
  };
}

class EventChunk {
  events: StoredEvent[] = [];
  #bytes = 0;
  readonly #asRecords: boolean;

  constructor({ asRecords = false }: { readonly asRecords?: boolean | undefined }) {
    this.#asRecords = asRecords;
  }

  /** Returns true when the chunk is full. */
  add(event: StoredEvent): boolean {
    this.events.push(event);
    this.#bytes += event.payload.length;
    return this.events.length >= CHUNK_EVENTS || this.#bytes >= CHUNK_BYTES;
  }

  take(): WireEvents {
    const batch = this.#asRecords ? encodeRecordList(this.events) : this.events;
    this.events = [];
    this.#bytes = 0;
    return batch;
  }
}

/** The first events of [from, from + limit). Returns fewer if they are large, and none only at the end of the log. */
async function readChunk(
  log: LocalLog,
  { from, limit, asRecords }: Request<LedgerCalls['read']>,
): Promise<WireEvents> {
  const chunk = new EventChunk({ asRecords });
  if (limit <= 0) return chunk.take();
  for await (const event of log.read(from, from + BigInt(limit) - 1n)) if (chunk.add(event)) break;
  return chunk.take();
}

async function pushStream(
  log: LocalLog,
  { stream, asRecords }: Request<LedgerStreams['readStream']>,
  push: Push,
): Promise<void> {
  const chunk = new EventChunk({ asRecords });
  for await (const event of log.readStream(stream)) {
    if (chunk.add(event)) await push({ events: chunk.take(), caughtUp: false });
  }
  if (chunk.events.length > 0) await push({ events: chunk.take(), caughtUp: true });
}

async function pushTail(
  log: LocalLog,
  { from, asRecords }: Request<LedgerStreams['subscribe']>,
  push: Push,
  signal: AbortSignal,
): Promise<void> {
  const chunk = new EventChunk({ asRecords });
  if (from > log.status().localHead) await push({ events: chunk.take(), caughtUp: true });
  let isFarBehind = log.status().localHead - from > LONG_TAIL_EVENTS;
  const subscription = log.subscribe(from, async (event) => {
    const isFull = chunk.add(event);
    const caughtUp = event.position === log.status().localHead;
    if (isFull || caughtUp) await push({ events: chunk.take(), caughtUp });
    if (!caughtUp || !isFarBehind) return;
    isFarBehind = false;
    collectGarbage();
  });
  const stop = (): void => subscription.stop();
  signal.addEventListener('abort', stop, { once: true });
  if (signal.aborted) stop();
  await subscription.done;
}

function offlineCalls(offline: OfflinePort): HandlerGroup<'offline'> {
  return {
    'offline.status': () => offline.status(),
    'offline.read': () => offline.read(),
    'offline.addChange': ({ batch, base }) => offline.addChange(batch, base),
    'offline.addDataKey': (key) => offline.addDataKey(key),
    'offline.dataKey': ({ subject }) => offline.dataKey(subject),
    'offline.readStream': ({ stream }) => offline.readStream(stream),
    'offline.readUnmerged': ({ prefixes }) => offline.readUnmerged(prefixes),
    'offline.clear': ({ entries }) => offline.clear(entries),
    'offline.archive': () => offline.archive(),
    'offline.readArchived': () => offline.readArchived(),
    'offline.deleteArchived': ({ id }) => offline.deleteArchived(id),
  };
}

/** The ledger's IPC handlers for cluster status and administration. */
function clusterCalls(cluster: ClusterPort, administration: ClusterAdministration): HandlerGroup<'cluster'> {
  return {
    'cluster.view': () => cluster.view(),
    'cluster.claimSpool': ({ node, epoch }) => cluster.claimSpool(node, epoch),
    'cluster.renewSpool': ({ epoch }) => cluster.renewSpool(epoch),
    'cluster.isLeader': ({ job }) => cluster.isLeader(job),
    'cluster.form': ({ settings, meta }) => administration.formCluster(settings, meta),
    'cluster.token': ({ role, meta }) => administration.createToken(role, meta),
    'cluster.admit': (request) => administration.admit(request),
    'cluster.checkAdmission': (request) => administration.checkAdmission(request),
    'cluster.remove': ({ request, meta }) => administration.remove(request, meta),
    'cluster.readmit': ({ node, request }) => administration.readmit(node, request),
    'cluster.recover': ({ request, meta }) => administration.recover(request, meta),
    'cluster.details': () => administration.details(),
  };
}

/** Pushes the newest view whenever the client is ready, skipping intermediate ones. */
async function pushViews(
  cluster: ClusterPort,
  push: (view: ClusterView) => Promise<void>,
  signal: AbortSignal,
): Promise<void> {
  let newest: ClusterView | null = null;
  let wake: () => void = () => {};
  const subscription = cluster.follow((view) => {
    newest = view;
    wake();
  });
  signal.addEventListener('abort', () => wake(), { once: true });
  try {
    while (!signal.aborted) {
      const view: ClusterView | null = newest;
      newest = null;
      if (view) await push(view);
      else
        await new Promise<void>((resolve) => {
          wake = resolve;
        });
    }
  } finally {
    subscription.stop();
  }
}
