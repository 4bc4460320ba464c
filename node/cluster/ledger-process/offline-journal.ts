/**
 * Stores the offline journal (node/storage/ledger/offline-port.ts), and decides whether this gateway may add to it.
 */

import { LogError, type LogStatus, type NewEvent } from '#consensus/event-log.ts';
import { Lock } from '#domain/kernel/lock.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import {
  asStoredEvent,
  JOURNAL_BYTES_MAX,
  type OfflinePort,
  type OfflineStatus,
} from '#node/storage/ledger/offline-port.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import { JournalFile, type JournalLine, toOfflineJournals } from './journal-file.ts';
import { MajorityContact, type MajorityContactDeps } from './majority-contact.ts';

export interface JournalDeps extends MajorityContactDeps {
  readonly layout: Pick<Layout, 'offlineJournal' | 'majorityContact'>;
  readonly log: Pick<LedgerPort, 'readStream'> & { status(): LogStatus };
}

export interface OpenJournal extends OfflinePort {
  /** Call a few times per second. */
  poll(): Promise<void>;
  close(): Promise<void>;
}

export function openOfflineJournal(deps: JournalDeps): OpenJournal {
  const { log } = deps;
  const file = new JournalFile(deps.layout.offlineJournal);
  const lock = new Lock();
  const contact = new MajorityContact(deps);

  const isWithinLimits = (): boolean =>
    contact.isRecent() && file.all.reduce((sum, { bytes }) => sum + bytes, 0) < JOURNAL_BYTES_MAX;

  function status(): OfflineStatus {
    const { untilMs, upToDateAtMs } = contact;
    const changes = file.all.reduce((sum, journal) => sum + journal.changes.size, 0);
    return { active: contact.isCutOff() && isWithinLimits(), untilMs, changes, upToDateAtMs };
  }

  /** Also accepts lines while there is a majority, because the gateway works offline until its merge is complete. */
  async function add(line: JournalLine): Promise<void> {
    const { writeBlocker, reason } = log.status();
    if (!isWithinLimits() || (writeBlocker !== null && writeBlocker !== 'no-quorum'))
      throw new LogError('no-quorum', reason || 'changes made offline are being merged');
    await file.append(line);
  }

  return {
    status: async () => status(),
    poll: () => contact.poll(),
    read: () => lock.run(async () => toOfflineJournals(file.current)[0] ?? null),
    readArchived: () => lock.run(async () => file.archived.flatMap(toOfflineJournals)),
    addChange: (batch, base) =>
      lock.run(async () => {
        if (file.current.changes.has(batch[0]?.id ?? '')) return;
        const events = batch.map((event) => ({ ...event, payload: Buffer.from(event.payload).toString() }));
        await add({ base: String(base), generation: log.status().generation, events });
      }),
    addDataKey: (key) =>
      lock.run(async () => {
        const existing = file.current.dataKeys.get(key.owner);
        if (existing) return existing;
        const wrapped = Buffer.from(key.wrapped).toString('base64url');
        const { localHead, generation } = log.status();
        await add({ ...key, base: String(localHead), generation, wrapped });
        return key;
      }),
    dataKey: async (subject) =>
      file.all.flatMap(({ dataKeys }) => [...dataKeys.values()]).find((key) => key.subject === subject)
        ?.wrapped ?? null,
    async readStream(stream) {
      // Read first: a merge empties the journal after appending to the log.
      const pending = file.all.flatMap(({ streams }) => streams.get(stream) ?? []);
      const recorded = await log.readStream(stream);
      const missing = pending.filter(({ id }) => !recorded.some((event) => event.id === id));
      return [...recorded, ...missing.map((event, i) => asStoredEvent(event, 0n, recorded.length + i + 1))];
    },
    async readUnmerged(prefixes) {
      const { localHead } = log.status();
      const unmerged: NewEvent[] = [];
      for (const { base, streams } of file.all) {
        for (const [stream, events] of [...streams]) {
          if (!prefixes.some((prefix) => stream.startsWith(prefix))) continue;
          const recorded = base === localHead ? [] : await log.readStream(stream);
          const recordedIds = new Set(recorded.map(({ id }) => id));
          for (const event of events) if (!recordedIds.has(event.id)) unmerged.push(event);
        }
      }
      return unmerged;
    },
    clear: (entries) =>
      lock.run(async () => {
        if (entries !== file.current.changes.size + file.current.dataKeys.size) return false;
        await file.clearCurrent();
        return true;
      }),
    archive: () =>
      lock.run(async () => {
        if (file.current.base !== null) await file.append({ setAside: true });
      }),
    deleteArchived: (id) => lock.run(() => file.deleteArchived(id)),
    close: () => lock.run(() => file.close()),
  };
}
