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
  type Head,
  LogError,
  type LogStatus,
  type NewEvent,
  type StoredEvent,
} from '#consensus/event-log.ts';
import { Lock } from '#domain/kernel/lock.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { runAll } from '#node/platform/runtime/run-all.ts';
import type { Job } from '#node/platform/runtime/scheduler.ts';
import { errorCode, isLogUnavailable } from '#node/storage/ledger/execute.ts';
import type { ModelsFeed } from '#node/storage/ledger/models-feed.ts';
import {
  JOURNAL_BYTES_MAX,
  journalId,
  type OfflineJournal,
  type OfflineStatus,
} from '#node/storage/ledger/offline-port.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import { Fork } from './fork.ts';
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

/** The calls to the ledger that a fork affects, and the merge that ends it. */
class ForkingLedger {
  readonly #ports: ForkPorts;
  readonly #ledger: LedgerPort;
  readonly #offline: LedgerPort['offline'];
  /** Orders offline appends and the end of the fork. */
  readonly #forkLock = new Lock();
  #fork: Fork | null;
  /** Already merged: changes by the id of their first event, and data keys by subject. */
  readonly #merged = new Set<string>();
  /** Since when the fork's merge has been failing although there is a majority. */
  #failingSinceMs: number | null = null;
  /** Only this process sets journals aside, so it need not keep asking for them. */
  #mayHaveArchived = true;

  constructor(ports: ForkPorts, fork: Fork | null) {
    this.#ports = ports;
    this.#ledger = ports.ledger;
    this.#offline = ports.ledger.offline;
    this.#fork = fork;
  }

  async readStream(stream: string): Promise<readonly StoredEvent[]> {
    return (this.#fork ?? this.#ledger).readStream(stream);
  }

  async head(level?: 'quorum'): Promise<Head> {
    const head = await this.#ledger.head(level);
    return this.#fork && level === undefined ? { ...head, position: this.#fork.base } : head;
  }

  async status(): Promise<LogStatus> {
    const status = await this.#ledger.status();
    if (!this.#fork || !status.writable) return status;
    return {
      ...status,
      writable: false,
      writeBlocker: 'no-quorum',
      reason: 'changes made offline are being merged',
    };
  }

  async offlineStatus(): Promise<OfflineStatus> {
    const status = await this.#offline.status();
    return this.#fork && !status.active
      ? { ...status, active: (await this.#ledger.status()).writable }
      : status;
  }

  async append(batch: readonly NewEvent[], expected: ExpectedVersion): Promise<AppendResult> {
    const change = batch as Change;
    const rule =
      batch.length > 0 ? this.#ports.rules.find((candidate) => candidate.accepts(change)) : undefined;
    const share = rule?.journalShare?.(change) ?? Number.POSITIVE_INFINITY;
    const isMergeable = rule !== undefined && (this.#fork?.bytes ?? 0) < share * JOURNAL_BYTES_MAX;
    const tryOffline = async (): Promise<AppendResult | null> => {
      if (!this.#fork && !(await this.#offline.status()).active) return null;
      if (!isMergeable) throw new LogError('no-quorum', 'this change needs a majority');
      return this.#forkLock.run(() => this.#appendOffline(change, expected));
    };
    try {
      return (await tryOffline()) ?? (await this.#ledger.append(batch, expected));
    } catch (error) {
      // The majority was lost during the append. If it was recorded after all, the merge finds its ids.
      const hasLostQuorum = ['no-quorum', 'unresolved'].includes(errorCode(error) ?? '');
      const result = isMergeable && hasLostQuorum ? await tryOffline() : null;
      if (!result) throw error;
      return result;
    }
  }

  /** Returns null if the gateway is not offline after all. */
  async #appendOffline(change: Change, expected: ExpectedVersion): Promise<AppendResult | null> {
    if (!this.#fork) {
      if (!(await this.#offline.status()).active) return null;
      await this.#ports.feed.waitForPosition((await this.#ledger.head()).position);
      this.#fork = new Fork(this.#ports);
      this.#ports.log.warn(
        { position: String(this.#fork.base) },
        'no majority: recording changes in the offline journal',
      );
    }
    const { base } = this.#fork;
    if (this.#fork.hasEvent(change[0].id)) return { first: base, last: base, repeated: true };
    if (
      expected !== 'any' &&
      ('head' in expected || expected.version !== (await this.#fork.readStream(expected.stream)).length)
    )
      throw new LogError('version-conflict', 'the stream has changed');
    const commit = await this.#fork.prepare(change);
    await this.#offline.addChange(change, base);
    commit();
    return { first: base, last: base, repeated: false };
  }

  async merge(signal: AbortSignal): Promise<void> {
    // `keys` adds data keys without a fork, even just after the majority has returned.
    if (!this.#fork && !this.#mayHaveArchived && !(await this.#offline.read())) return this.#merged.clear();
    if (!(await this.#ledger.status()).writable) {
      this.#failingSinceMs = null;
      return;
    }
    const archived = await this.#offline.readArchived();
    const snapshot = await this.#offline.read();
    this.#mayHaveArchived = archived.length > 0;
    if (!this.#mayHaveArchived && !snapshot && !this.#fork) return this.#merged.clear();
    const { position } = await this.#ledger.head('quorum');
    while ((await this.#ledger.head()).position < position)
      await sleep(CATCH_UP_POLL_MS, undefined, { signal });
    await runAll([
      ...archived.map((entry) => () => this.#mergeArchived(entry, signal)),
      async () => {
        if (snapshot || this.#fork) await this.#mergeFork(snapshot, signal);
      },
    ]);
  }

  async #mergeArchived(archived: OfflineJournal, signal: AbortSignal): Promise<void> {
    await mergeChanges(this.#ports, archived, this.#merged, signal);
    await recordMerge(this.#ports, archived);
    await this.#offline.deleteArchived(journalId(archived));
    this.#ports.log.info({ changes: archived.changes.length }, MERGED_LOG_MESSAGE);
  }

  async #mergeFork(snapshot: OfflineJournal | null, signal: AbortSignal): Promise<void> {
    try {
      // Most of the work is done while new changes are still accepted.
      if (snapshot) await mergeChanges(this.#ports, snapshot, this.#merged, signal);
      await this.#forkLock.run(async () => {
        const finalJournal = await this.#offline.read();
        if (finalJournal) {
          await mergeChanges(this.#ports, finalJournal, this.#merged, signal);
          await recordMerge(this.#ports, finalJournal);
          // `keys` may have added a data key since.
          if (await this.#offline.clear(finalJournal.changes.length + finalJournal.dataKeys.length))
            this.#ports.log.info({ changes: finalJournal.changes.length }, MERGED_LOG_MESSAGE);
        }
        await this.#endFork();
      });
    } catch (error) {
      const { nowMs, log } = this.#ports;
      this.#failingSinceMs ??= nowMs();
      if (signal.aborted || Math.abs(nowMs() - this.#failingSinceMs) < MERGE_RETRY_TIMEOUT_MS) throw error;
      await this.#forkLock.run(() => this.#endFork());
      log.warn({ error: (error as Error).message }, 'cannot merge the offline journal: set aside to retry');
    }
  }

  /** What is left of the journal is set aside first, so that neither a restart nor the next fork returns to its base. */
  async #endFork(): Promise<void> {
    this.#mayHaveArchived = true;
    await this.#offline.archive();
    await this.#fork?.end(() => {
      this.#fork = null;
    });
    this.#failingSinceMs = null;
  }
}

async function restoreFork(ports: ForkPorts, journal: OfflineJournal): Promise<Fork> {
  const fork = new Fork(ports);
  for (const change of journal.changes) {
    const commit = await fork.prepare(change);
    commit();
  }
  return fork;
}

/** `journal` is the one found at start-up. `mergeJob` must run for the fork to end. */
export async function createForkingLedger(
  ports: ForkPorts,
  journal: OfflineJournal | null,
): Promise<{ ledger: LedgerPort; mergeJob: Job }> {
  const { ledger } = ports;
  const forking = new ForkingLedger(ports, journal ? await restoreFork(ports, journal) : null);
  return {
    ledger: {
      ...ledger,
      append: (batch, expected) => forking.append(batch, expected),
      readStream: (stream) => forking.readStream(stream),
      head: (level) => forking.head(level),
      status: () => forking.status(),
      offline: { ...ledger.offline, status: () => forking.offlineStatus() },
    },
    mergeJob: {
      name: 'merge the offline journal',
      intervalMs: POLL_MS,
      run: (signal) =>
        forking.merge(signal).catch((error: unknown) => {
          if (!isLogUnavailable(error) && !signal.aborted) throw error;
        }),
    },
  };
}
