/**
 * The event log as `protect` sees it (docs/development/adr/0026-offline-operation.md).
 *
 * With a majority, this is the log itself. The first change without one opens a fork: streams and read models stay at
 * the position that they had reached, followed by the changes in the offline journal. The fork ends when the whole
 * journal has been merged. If that keeps failing, the journal is set aside and merged later, because new rules and
 * revocations take effect only once the fork has ended.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import {
  type AppendResult,
  type ExpectedVersion,
  LogError,
  type NewEvent,
  type StoredEvent,
} from '#consensus/event-log.ts';
import { Lock } from '#domain/kernel/lock.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { runAll } from '#node/platform/runtime/run-all.ts';
import type { Job } from '#node/platform/runtime/scheduler.ts';
import { errorCode, isLogUnavailable } from '#node/storage/ledger/execute.ts';
import type { ModelsFeed, ModelsFork } from '#node/storage/ledger/models-feed.ts';
import {
  asStoredEvent,
  estimateJournalBytes,
  JOURNAL_BYTES_MAX,
  journalId,
  type OfflineJournal,
  type OfflineStatus,
} from '#node/storage/ledger/offline-port.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import { type MergePorts, mergeChanges, recordMerge } from './merge-journal.ts';
import type { Change } from './merge-rule.ts';

const POLL_MS = 1000;
const CATCH_UP_POLL_MS = 50;
const MERGE_RETRY_TIMEOUT_MS = 60_000; // Outlasts a restart of `keys` or `ledger`.
const MERGED_LOG_MESSAGE = 'merged the offline journal into the event log';

export interface ForkPorts extends MergePorts {
  readonly ledger: LedgerPort;
  /** Must not have gone past the journal's base. */
  readonly feed: Pick<ModelsFeed, 'fork' | 'waitForPosition'>;
  readonly log: Pick<Log, 'info' | 'warn'>;
}

interface Fork {
  readonly models: ModelsFork;
  readonly streams: Map<string, StoredEvent[]>;
  readonly ids: Set<string>;
  /** The size of its events in the journal. */
  bytes: number;
}

/** `journal` is the one found at start-up. `mergeJob` must run for the fork to end. */
export async function createForkingLedger(
  ports: ForkPorts,
  journal: OfflineJournal | null,
): Promise<{ ledger: LedgerPort; mergeJob: Job }> {
  const { ledger, feed, rules, log, nowMs } = ports;
  const { offline } = ledger;
  /** Orders offline appends and the end of the fork. */
  const forkLock = new Lock();
  let fork: Fork | null = null;
  /** Already merged: changes by the id of their first event, and data keys by subject. */
  const merged = new Set<string>();
  /** Since when the fork's merge has been failing although there is a majority. */
  let failingSinceMs: number | null = null;
  /** Only this process sets journals aside, so it need not keep asking for them. */
  let mayHaveArchived = true;

  const openFork = (): Fork => ({ models: feed.fork(), streams: new Map(), ids: new Set(), bytes: 0 });

  async function readFork({ models, streams }: Fork, stream: string): Promise<StoredEvent[]> {
    const recorded = (await ledger.readStream(stream)).filter(({ position }) => position <= models.base);
    return [...recorded, ...(streams.get(stream) ?? [])];
  }

  /** Numbers a batch's events. Nothing changes until the returned function is called. */
  async function prepare(target: Fork, batch: readonly NewEvent[]): Promise<() => void> {
    const versions = new Map<string, number>();
    const events: StoredEvent[] = [];
    for (const event of batch) {
      const version = (versions.get(event.stream) ?? (await readFork(target, event.stream)).length) + 1;
      versions.set(event.stream, version);
      events.push(
        asStoredEvent(event, target.models.base + BigInt(target.ids.size + events.length + 1), version),
      );
    }
    return () => {
      for (const event of events) {
        target.streams.set(event.stream, [...(target.streams.get(event.stream) ?? []), event]);
        target.ids.add(event.id);
        target.bytes += estimateJournalBytes(event);
      }
      target.models.apply(events);
    };
  }

  /** Returns null if the gateway is not offline after all. */
  async function appendOffline(change: Change, expected: ExpectedVersion): Promise<AppendResult | null> {
    if (!fork) {
      if (!(await offline.status()).active) return null;
      await feed.waitForPosition((await ledger.head()).position);
      fork = openFork();
      log.warn(
        { position: String(fork.models.base) },
        'no majority: recording changes in the offline journal',
      );
    }
    const { base } = fork.models;
    if (fork.ids.has(change[0].id)) return { first: base, last: base, repeated: true };
    if (
      expected !== 'any' &&
      ('head' in expected || expected.version !== (await readFork(fork, expected.stream)).length)
    )
      throw new LogError('version-conflict', 'the stream has changed');
    const commit = await prepare(fork, change);
    await offline.addChange(change, base);
    commit();
    return { first: base, last: base, repeated: false };
  }

  const append: LedgerPort['append'] = async (batch, expected) => {
    const change = batch as Change;
    const rule = batch.length > 0 ? rules.find((candidate) => candidate.accepts(change)) : undefined;
    const share = rule?.journalShare?.(change) ?? Number.POSITIVE_INFINITY;
    const isMergeable = rule !== undefined && (fork?.bytes ?? 0) < share * JOURNAL_BYTES_MAX;
    const tryOffline = async (): Promise<AppendResult | null> => {
      if (!fork && !(await offline.status()).active) return null;
      if (!isMergeable) throw new LogError('no-quorum', 'this change needs a majority');
      return forkLock.run(() => appendOffline(change, expected));
    };
    try {
      return (await tryOffline()) ?? (await ledger.append(batch, expected));
    } catch (error) {
      // The majority was lost during the append. If it was recorded after all, the merge finds its ids.
      const hasLostQuorum = ['no-quorum', 'unresolved'].includes(errorCode(error) ?? '');
      const result = isMergeable && hasLostQuorum ? await tryOffline() : null;
      if (!result) throw error;
      return result;
    }
  };

  async function merge(signal: AbortSignal): Promise<void> {
    // `keys` adds data keys without a fork, even just after the majority has returned.
    if (!fork && !mayHaveArchived && !(await offline.read())) return merged.clear();
    if (!(await ledger.status()).writable) {
      failingSinceMs = null;
      return;
    }
    const archived = await offline.readArchived();
    const snapshot = await offline.read();
    mayHaveArchived = archived.length > 0;
    if (!mayHaveArchived && !snapshot && !fork) return merged.clear();
    const { position } = await ledger.head('quorum');
    while ((await ledger.head()).position < position) await sleep(CATCH_UP_POLL_MS, undefined, { signal });
    await runAll([
      ...archived.map((entry) => () => mergeArchived(entry, signal)),
      async () => {
        if (snapshot || fork) await mergeFork(snapshot, signal);
      },
    ]);
  }

  async function mergeArchived(archived: OfflineJournal, signal: AbortSignal): Promise<void> {
    await mergeChanges(ports, archived, merged, signal);
    await recordMerge(ports, archived);
    await offline.deleteArchived(journalId(archived));
    log.info({ changes: archived.changes.length }, MERGED_LOG_MESSAGE);
  }

  async function mergeFork(snapshot: OfflineJournal | null, signal: AbortSignal): Promise<void> {
    try {
      // Most of the work is done while new changes are still accepted.
      if (snapshot) await mergeChanges(ports, snapshot, merged, signal);
      await forkLock.run(async () => {
        const finalJournal = await offline.read();
        if (finalJournal) {
          await mergeChanges(ports, finalJournal, merged, signal);
          await recordMerge(ports, finalJournal);
          // `keys` may have added a data key since.
          if (await offline.clear(finalJournal.changes.length + finalJournal.dataKeys.length))
            log.info({ changes: finalJournal.changes.length }, MERGED_LOG_MESSAGE);
        }
        await endFork();
      });
    } catch (error) {
      failingSinceMs ??= nowMs();
      if (signal.aborted || Math.abs(nowMs() - failingSinceMs) < MERGE_RETRY_TIMEOUT_MS) throw error;
      await forkLock.run(endFork);
      log.warn({ error: (error as Error).message }, 'cannot merge the offline journal: set aside to retry');
    }
  }

  /** What is left of the journal is set aside first, so that neither a restart nor the next fork returns to its base. */
  async function endFork(): Promise<void> {
    mayHaveArchived = true;
    await offline.archive();
    await fork?.models.end(() => {
      fork = null;
    });
    failingSinceMs = null;
  }

  async function offlineStatus(): Promise<OfflineStatus> {
    const status = await offline.status();
    return fork && !status.active ? { ...status, active: (await ledger.status()).writable } : status;
  }

  if (journal) {
    fork = openFork();
    for (const change of journal.changes) {
      const commit = await prepare(fork, change);
      commit();
    }
  }

  return {
    ledger: {
      ...ledger,
      append,
      async readStream(stream) {
        const currentFork = fork;
        return currentFork ? readFork(currentFork, stream) : ledger.readStream(stream);
      },
      async head(level) {
        const head = await ledger.head(level);
        return fork && level === undefined ? { ...head, position: fork.models.base } : head;
      },
      async status() {
        const status = await ledger.status();
        if (!fork || !status.writable) return status;
        return {
          ...status,
          writable: false,
          writeBlocker: 'no-quorum',
          reason: 'changes made offline are being merged',
        };
      },
      offline: { ...offline, status: offlineStatus },
    },
    mergeJob: {
      name: 'merge the offline journal',
      intervalMs: POLL_MS,
      run: (signal) =>
        merge(signal).catch((error: unknown) => {
          if (!isLogUnavailable(error) && !signal.aborted) throw error;
        }),
    },
  };
}
