/** The file of the offline journal: one line for each change or data key, in the order in which they were made. */
import { z } from 'zod';
import type { NewEvent, Position } from '#consensus/event-log.ts';
import { SyncedLines } from '#node/platform/files/synced-lines.ts';
import { journalId, type OfflineDataKey, type OfflineJournal } from '#node/storage/ledger/offline-port.ts';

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
export type JournalLine = z.input<typeof lineSchema>;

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

/** The file, and the journals that its lines add up to. The caller runs one change at a time. */
export class JournalFile {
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

  async append(line: JournalLine): Promise<void> {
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

export const toOfflineJournals = ({ base, generation, changes, dataKeys }: Journal): OfflineJournal[] =>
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
