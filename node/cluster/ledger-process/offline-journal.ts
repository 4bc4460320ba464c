/**
 * Stores the offline journal (node/storage/ledger/offline-port.ts), and decides whether this gateway may add to it.
 *
 * The time of the last contact with a majority is kept on disk, so that a restart does not extend the limit and a
 * machine that has been off for a month does not start offline with month-old credentials.
 */
import { z } from 'zod';
import { LogError, type LogStatus, type NewEvent, type Position } from '#consensus/event-log.ts';
import { REPLICATION_TIMING } from '#consensus/replicated/timing.ts';
import { Lock } from '#domain/kernel/lock.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import { SyncedLines } from '#node/platform/files/synced-lines.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import {
  asStoredEvent,
  JOURNAL_BYTES_MAX,
  journalId,
  type OfflineDataKey,
  type OfflineJournal,
  type OfflinePort,
  type OfflineStatus,
} from '#node/storage/ledger/offline-port.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';

/** An election or a restart of etcd is over sooner, and needs no offline changes. */
const OUTAGE_MIN_MS = 2000;
const SAVE_CONTACT_INTERVAL_MS = 60_000;
/** The log still counts as writable for this long after the link has failed. */
const OUTAGE_DETECTION_MS = REPLICATION_TIMING.pollMs + REPLICATION_TIMING.pollTimeoutMs;

const positionSchema = z.string().transform(BigInt);
const generationSchema = z.int();
const eventSchema = z.object({
  id: z.string(),
  stream: z.string(),
  kind: z.string(),
  schema: z.number(),
  atMs: z.number(),
  actor: z.string(),
  reason: z.string(),
  payload: z.string().transform((text) => Buffer.from(text)),
});
/** A line of the file. This is a storage format. */
const lineSchema = z.union([
  z.object({ setAside: z.literal(true) }), // Ends a journal. The next line starts another.
  z.object({ base: positionSchema, generation: generationSchema, events: z.array(eventSchema).min(1) }),
  z.object({
    base: positionSchema,
    generation: generationSchema,
    owner: z.string(),
    subject: z.string(),
    wrapped: z.string().transform((text) => Buffer.from(text, 'base64url')),
  }),
]);
type Line = z.input<typeof lineSchema>;

export interface JournalDeps {
  readonly layout: Pick<Layout, 'offlineJournal' | 'majorityContact'>;
  readonly limitMs: number | 'off';
  readonly log: Pick<LedgerPort, 'readStream'> & { status(): LogStatus };
  /** Whether every gateway can read the events that a merge appends. */
  isSupported(): Promise<boolean>;
  nowMs(): number;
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
  async function add(line: Line): Promise<void> {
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

/** Tracks the last contact with a majority, and the current outage. */
class MajorityContact {
  readonly #deps: JournalDeps;
  #savedContactMs: number | null;
  #contactMs: number | null;
  #outageSinceMs: number | null = null;

  constructor(deps: JournalDeps) {
    this.#deps = deps;
    this.#savedContactMs = Number(readTextIfExists(deps.layout.majorityContact)) || null;
    this.#contactMs = this.#savedContactMs;
  }

  /** When offline changes stop being allowed. */
  get untilMs(): number | null {
    const { limitMs } = this.#deps;
    return limitMs === 'off' || this.#contactMs === null ? null : this.#contactMs + limitMs;
  }

  get upToDateAtMs(): number | null {
    return this.#contactMs === null ? null : this.#contactMs - OUTAGE_DETECTION_MS;
  }

  /** Uses the absolute time difference, so that setting the clock back does not extend the limit for long. */
  isRecent(): boolean {
    const { limitMs, nowMs } = this.#deps;
    return limitMs !== 'off' && this.#contactMs !== null && Math.abs(nowMs() - this.#contactMs) < limitMs;
  }

  isCutOff(): boolean {
    const { log, nowMs } = this.#deps;
    return (
      log.status().writeBlocker === 'no-quorum' &&
      this.#outageSinceMs !== null &&
      Math.abs(nowMs() - this.#outageSinceMs) >= OUTAGE_MIN_MS
    );
  }

  async poll(): Promise<void> {
    const { layout, log, isSupported, nowMs } = this.#deps;
    const { writable, writeBlocker, mode, localHead, quorumHead } = log.status();
    this.#outageSinceMs = writeBlocker === 'no-quorum' ? (this.#outageSinceMs ?? nowMs()) : null;
    if (!writable || mode === 'single' || localHead < (quorumHead ?? 0n)) return;
    const now = nowMs();
    if (this.#savedContactMs === null || Math.abs(now - this.#savedContactMs) >= SAVE_CONTACT_INTERVAL_MS) {
      if (!(await isSupported())) return;
      writeDurable(layout.majorityContact, String(now));
      this.#savedContactMs = now;
    }
    this.#contactMs = now;
  }
}

/** The file, and the journals that its lines add up to. The caller runs one change at a time. */
class JournalFile {
  readonly #lines: SyncedLines;
  #current = emptyJournal();
  #archived: readonly Journal[] = [];

  constructor(path: string) {
    this.#lines = new SyncedLines(path);
    for (const line of this.#lines.read()) this.#apply(line);
  }

  get current(): Readonly<Journal> {
    return this.#current;
  }

  get archived(): readonly Journal[] {
    return this.#archived;
  }

  get all(): readonly Journal[] {
    return [...this.#archived, this.#current];
  }

  async append(line: Line): Promise<void> {
    await this.#lines.append(line);
    this.#apply(line);
  }

  async clearCurrent(): Promise<void> {
    await this.#lines.rewrite(this.#archived.flatMap(({ lines }) => lines));
    this.#current = emptyJournal();
  }

  async deleteArchived(id: string): Promise<void> {
    const remaining = this.#archived.filter((candidate) =>
      toOfflineJournals(candidate).some((contents) => journalId(contents) !== id),
    );
    await this.#lines.rewrite([...remaining, this.#current].flatMap(({ lines }) => lines));
    this.#archived = remaining;
  }

  close(): Promise<void> {
    return this.#lines.close();
  }

  #apply(line: unknown): void {
    const entry = lineSchema.parse(line);
    const journal = this.#current;
    journal.lines.push(line);
    if ('setAside' in entry) {
      this.#archived = [...this.#archived, journal];
      this.#current = emptyJournal();
      return;
    }
    if (journal.base === null || entry.base < journal.base) journal.base = entry.base;
    journal.generation = Math.min(journal.generation, entry.generation);
    journal.bytes += JSON.stringify(line).length;
    if ('events' in entry) {
      journal.changes.set(entry.events[0]!.id, entry.events);
      for (const event of entry.events)
        journal.streams.set(event.stream, [...(journal.streams.get(event.stream) ?? []), event]);
    } else journal.dataKeys.set(entry.owner, entry);
  }
}

interface Journal {
  base: Position | null;
  generation: number;
  bytes: number;
  readonly lines: unknown[];
  /** By the id of the first event. */
  readonly changes: Map<string, readonly NewEvent[]>;
  readonly streams: Map<string, readonly NewEvent[]>;
  /** By owner. */
  readonly dataKeys: Map<string, OfflineDataKey>;
}

const toOfflineJournals = ({ base, generation, changes, dataKeys }: Journal): OfflineJournal[] =>
  base === null
    ? []
    : [{ base, generation, changes: [...changes.values()], dataKeys: [...dataKeys.values()] }];

const emptyJournal = (): Journal => ({
  base: null,
  generation: Number.POSITIVE_INFINITY,
  bytes: 0,
  lines: [],
  changes: new Map(),
  streams: new Map(),
  dataKeys: new Map(),
});
