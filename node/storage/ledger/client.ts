/**
 * The LedgerPort client, over the ledger's socket.
 *
 * The ledger may start after its callers or restart, so calls are retried for LEDGER_WAIT_MS before they fail with
 * `disconnected`. That is safe because all are idempotent: appends by their ids, vault puts by their names. A
 * process that is still starting waits however long that takes, and so does a subscription, which resumes from its position.
 */

import { LogError, type Position, type StoredEvent, type Subscription } from '#consensus/event-log.ts';
import { decodeRecordList } from '#consensus/record-list.ts';
import { createIpcClient, IpcError, type IpcStream } from '#node/platform/ipc/client.ts';
import type { Call, Request } from '#node/platform/ipc/port.ts';
import { pause } from '#node/platform/runtime/pause.ts';
import { beginWait, isStarting } from '#node/platform/runtime/start-status.ts';
import type { ClusterPort } from './cluster-port.ts';
import { markOutcomeUnknown } from './execute.ts';
import { type LedgerPort, SNAPSHOT_BYTES_MAX } from './port.ts';
import type { LedgerCalls, LedgerStreams, ReceivedChunk, WireEvents } from './wire.ts';

/** How long calls are retried across a ledger restart before they fail with `disconnected`. */
export const LEDGER_WAIT_MS = 10_000; // A killed ledger is back within a second; verifying a large log takes several.
export const RETRY_MIN_MS = 20;
export const RETRY_MAX_MS = 100; // Bounds how long processes take to continue after the ledger has started.

export interface LedgerClient extends LedgerPort {
  close(): void;
}

export function createLedgerClient(socketPath: string, waitMs: number = LEDGER_WAIT_MS): LedgerClient {
  const ipc = createIpcClient<LedgerCalls, LedgerStreams>(socketPath);
  const closed = new AbortController();

  const withRetry = <T>(call: () => Promise<T>): Promise<T> =>
    retryWhileDisconnected(call, waitMs, closed.signal);

  const call: Call<LedgerCalls> = (method, params) => withRetry(() => ipc.call(method, params));

  function stream<Name extends 'subscribe' | 'readStream'>(
    method: Name,
    params: Request<LedgerStreams[Name]>,
    onChunk: (chunk: ReceivedChunk) => Promise<void> | void,
  ): IpcStream {
    return ipc.stream(method, { ...params, asRecords: true }, ({ events, caughtUp }) =>
      onChunk({ events: decodeWireEvents(events), caughtUp }),
    );
  }

  return {
    async append(batch, expect) {
      let attempts = 0;
      try {
        return await withRetry(() => {
          attempts += 1;
          return ipc.call('append', { batch, expect });
        });
      } catch (error) {
        throw attempts > 1 || isDisconnected(error) ? markOutcomeUnknown(error) : error;
      }
    },
    redact: (changes, { actor, atMs }) => call('redact', { changes, meta: { actor, atMs } }),
    lastRedaction: () => call('lastRedaction', null),
    purge: () => call('purge', null),
    readStream: (name) =>
      withRetry(async () => {
        const storedEvents: StoredEvent[] = [];
        await stream('readStream', { stream: name }, ({ events }) => void storedEvents.push(...events)).done;
        return storedEvents;
      }),
    async read(from, limit) {
      const storedEvents: StoredEvent[] = [];
      while (storedEvents.length < limit) {
        const range = { from: from + BigInt(storedEvents.length), limit: limit - storedEvents.length };
        const events = decodeWireEvents(await call('read', { ...range, asRecords: true }));
        if (events.length === 0) break;
        storedEvents.push(...events);
      }
      return storedEvents;
    },
    subscribe: (from, onChunk) => followLedger(stream, from, onChunk, closed.signal),
    head: (level) => call('head', level ?? null),
    status: () => call('status', null),
    identity: () => call('identity', null),
    signers: () => call('signers', null),
    checkpoints: (from, limit) => call('checkpoints', { from, limit }),
    signExport: (statement) => call('signExport', statement === undefined ? null : { statement }),
    snapshots: createSnapshotsClient(call),
    vault: createVaultClient(call),
    offline: createOfflineClient(call),
    close() {
      closed.abort();
      ipc.close();
    },
  };
}

function createSnapshotsClient(call: Call<LedgerCalls>): LedgerPort['snapshots'] {
  return {
    async save(name, head, data) {
      if (data.length > SNAPSHOT_BYTES_MAX) {
        throw new LogError(
          'too-large',
          `a snapshot of ${data.length} bytes exceeds the limit of ${SNAPSHOT_BYTES_MAX}`,
        );
      }
      await call('saveSnapshot', { name, head, data });
    },
    load: (name) => call('loadSnapshot', { name }),
  };
}

function createVaultClient(call: Call<LedgerCalls>): LedgerPort['vault'] {
  return {
    get: (name) => call('vaultGet', { name }),
    put: (name, value, { onlyIfAbsent = false } = {}) => call('vaultPut', { name, value, onlyIfAbsent }),
    delete: (name) => call('vaultDelete', { name }),
    replace: (name, from, to) => call('vaultReplace', { name, from, to }),
    names: (prefix) => call('vaultNames', { prefix }),
  };
}

function createOfflineClient(call: Call<LedgerCalls>): LedgerPort['offline'] {
  return {
    status: () => call('offline.status', null),
    read: () => call('offline.read', null),
    addChange: (batch, base) => call('offline.addChange', { batch, base }),
    addDataKey: (key) => call('offline.addDataKey', key),
    dataKey: (subject) => call('offline.dataKey', { subject }),
    readStream: (name) => call('offline.readStream', { stream: name }),
    readUnmerged: (prefixes) => call('offline.readUnmerged', { prefixes }),
    clear: (entries) => call('offline.clear', { entries }),
    archive: () => call('offline.archive', null),
    readArchived: () => call('offline.readArchived', null),
    deleteArchived: (id) => call('offline.deleteArchived', { id }),
  };
}

const decodeWireEvents = (events: WireEvents): readonly StoredEvent[] =>
  Buffer.isBuffer(events) ? decodeRecordList(events) : events;

function followLedger(
  stream: (
    method: 'subscribe',
    params: Request<LedgerStreams['subscribe']>,
    onChunk: (chunk: ReceivedChunk) => Promise<void>,
  ) => IpcStream,
  from: Position,
  onChunk: (chunk: ReceivedChunk) => Promise<void> | void,
  closed: AbortSignal,
): Subscription {
  const stopping = new AbortController();
  const stop = AbortSignal.any([closed, stopping.signal]);
  let running: IpcStream | null = null;
  stop.addEventListener('abort', () => running?.stop(), { once: true });

  async function follow(): Promise<void> {
    let next = from < 1n ? 1n : from;
    let pauseMs = RETRY_MIN_MS;
    let handlerFailure: { error: unknown } | null = null;
    while (!stop.aborted) {
      running = stream('subscribe', { from: next }, async (chunk) => {
        if (stop.aborted) return;
        const first = chunk.events[0];
        if (first && first.position !== next)
          throw new Error(`subscription: unexpected event ${first.position} after ${next - 1n}`);
        try {
          await onChunk(chunk);
        } catch (error) {
          handlerFailure = { error }; // Remembered because the handler's own error may also be a `disconnected`.
          throw error;
        }
        next += BigInt(chunk.events.length);
        pauseMs = RETRY_MIN_MS;
      });
      try {
        await running.done;
      } catch (error) {
        if (stop.aborted) return;
        if (handlerFailure || !isDisconnected(error)) throw error;
      }
      // Also reconnect after a clean end, which means that the ledger is stopping.
      await pause(pauseMs, stop);
      pauseMs = Math.min(pauseMs * 2, RETRY_MAX_MS);
    }
  }
  return { done: follow(), stop: () => stopping.abort() };
}

export async function retryWhileDisconnected<T>(
  call: () => Promise<T>,
  waitMs: number,
  closed: AbortSignal,
): Promise<T> {
  const untilMs = performance.now() + waitMs;
  let endWait: (() => void) | undefined;
  try {
    for (let pauseMs = RETRY_MIN_MS; ; pauseMs = Math.min(pauseMs * 2, RETRY_MAX_MS)) {
      try {
        return await call();
      } catch (error) {
        if (!isDisconnected(error) || closed.aborted) throw error;
        if (isStarting()) endWait ??= beginWait('the event log');
        else if (performance.now() >= untilMs) throw error;
      }
      await pause(pauseMs, closed);
    }
  } finally {
    endWait?.();
  }
}

function isDisconnected(error: unknown): boolean {
  return error instanceof IpcError && error.code === 'disconnected';
}

/** Asks the `ledger` process whether this gateway is the one that runs a cluster-wide job. */
export function createLeaderClient(socketPath: string): Pick<ClusterPort, 'isLeader'> & { close(): void } {
  const ipc = createIpcClient<LedgerCalls>(socketPath);
  const closed = new AbortController();
  return {
    isLeader: (job) =>
      retryWhileDisconnected(() => ipc.call('cluster.isLeader', { job }), LEDGER_WAIT_MS, closed.signal),
    close() {
      closed.abort();
      ipc.close();
    },
  };
}
