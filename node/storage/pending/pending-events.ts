/**
 * Keeps events on disk until the event log accepts them, and then records them in order. An audit export states how many
 * are waiting (pending-files.ts), so anything that is recorded after the fact belongs here.
 *
 * An instance has the events of one kind that were waiting when it was created, and its own changes. An event is removed
 * only after it is recorded, so recording it again must have no effect: give it its request id before you add it.
 *
 * A file that cannot be read is skipped, and counts as a waiting event until an operator removes it. If it is damaged, it is
 * emptied, because no erasure could redact its content.
 */
import { createHash } from 'node:crypto';
import { existsSync, lstatSync, mkdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { z } from 'zod';
import { parseJsonOrNull } from '#domain/kernel/parse-json.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { replaceFile } from '#node/platform/files/atomic/replace-file.ts';
import { syncFolder } from '#node/platform/files/atomic/sync-folder.ts';
import { FILE_MODE, FOLDER_MODE, WORLD_READABLE_MODE } from '#node/platform/files/modes.ts';
import { listFolderIfExists } from '#node/platform/files/read-if-exists.ts';
import type { CommandMeta } from '#node/storage/ledger/execute.ts';
import { listPendingFiles, pendingFolders, pendingPath } from './pending-files.ts';
import { RELEASED_FORMATS, type ReleasedFile } from './released-files.ts';

const DIGEST_CHARS = 32; // 128 bits.
const TEMPORARY_SUFFIX = '.new';

export interface PendingKind<Event> {
  /** Part of the file names, so it never changes. */
  readonly name: string;
  /** The process that records these events. Neither runs under the permission model, which forbids `fsync`. */
  readonly owner: keyof ReturnType<typeof pendingFolders>;
  /** A storage format. */
  readonly schema: z.ZodType<Event>;
  /** Identifies an event, usually by its request id. */
  key(event: Event): string;
}

export const commandMetaSchema: z.ZodType<CommandMeta> = z.object({
  requestId: z.string(),
  actor: z.string(),
  reason: z.string(),
  atMs: z.number(),
});

/** Only this program writes the files, so a command or event within one is checked no further than this. */
export const typedSchema = <Value extends { readonly type: string }>(): z.ZodType<Value> =>
  z.custom<Value>((value) => typeof (value as Value | null)?.type === 'string');

interface Entry<Event> {
  readonly path: string;
  /** Null until the file has been read. */
  event: Event | null;
}

const digestOf = (key: string): string =>
  createHash('sha256').update(key).digest('hex').slice(0, DIGEST_CHARS);

/** `texts` are by path. */
function writeFiles(folder: string, texts: ReadonlyMap<string, string>, mode: number): void {
  mkdirSync(folder, { recursive: true, mode: FOLDER_MODE });
  for (const [path, text] of texts)
    replaceFile(path, text, mode, { sync: 'fsync', exclusive: true, suffix: TEMPORARY_SUFFIX });
  syncFolder(folder);
}

/** A crash may have left them, with addresses that no erasure would find. A newer one may be a command's work in progress. */
function removeUnfinishedFiles(folder: string): void {
  for (const name of listFolderIfExists(folder)) {
    if (!name.startsWith('pending.') || !name.endsWith(TEMPORARY_SUFFIX)) continue;
    const path = join(folder, name);
    const modifiedAtMs = lstatSync(path, { throwIfNoEntry: false })?.mtimeMs;
    if (modifiedAtMs !== undefined && modifiedAtMs < performance.timeOrigin) rmSync(path, { force: true });
  }
}

/**
 * Like `add`, for code that root may run on the host. It opens no existing file, which the owner could have replaced
 * with a link. The new file is readable by all, so that the owner can read it; the folder's permissions keep others out.
 */
export function leavePendingEvent<Event>(layout: Layout, kind: PendingKind<Event>, event: Event): void {
  const folder = pendingFolders(layout)[kind.owner];
  const waiting = listPendingFiles(folder).filter((file) => file.kind === kind.name);
  const digest = digestOf(kind.key(event));
  const sequence =
    waiting.find((file) => file.digest === digest)?.sequence ?? (waiting.at(-1)?.sequence ?? 0) + 1;
  const path = pendingPath(folder, { kind: kind.name, sequence, digest });
  writeFiles(folder, new Map([[path, JSON.stringify(event)]]), WORLD_READABLE_MODE);
}

export class UnreadableEventError extends Error {
  constructor(path: string) {
    super(`cannot read the pending event in ${path}`);
  }
}

export class PendingEvents<Event> {
  readonly #kind: PendingKind<Event>;
  readonly #folder: string;
  readonly #onDiskError: ((error: Error) => void) | undefined;
  /** By the digest of the key, oldest first. */
  readonly #entries = new Map<string, Entry<Event>>();
  /** The texts that are not on disk yet, by path. */
  readonly #unsaved = new Map<string, string>();
  #releasedFiles: ReleasedFile[] = [];
  #lastSequence = 0;

  /** Only the owner may create one. With `onDiskError`, no method throws an error of the file system, and changes stay in memory. */
  constructor(layout: Layout, kind: PendingKind<Event>, onDiskError?: (error: Error) => void) {
    this.#kind = kind;
    this.#folder = pendingFolders(layout)[kind.owner];
    this.#onDiskError = onDiskError;
    this.#onDisk(() => this.#load(layout));
  }

  /** Includes the events that cannot be read. */
  get size(): number {
    return this.#entries.size;
  }

  has(key: string): boolean {
    return this.#entries.has(digestOf(key));
  }

  /** Oldest first. */
  list(): Event[] {
    return [...this.#entries.values()].map((entry) => this.#read(entry)).filter((event) => event !== null);
  }

  /** The event is on stable storage when this returns. Does not replace a waiting event with the same key. */
  add(event: Event): void {
    const digest = digestOf(this.#kind.key(event));
    const isNew = this.#append(digest, event, JSON.stringify(event));
    try {
      this.save();
    } catch (error) {
      if (isNew) this.#delete(digest);
      throw error;
    }
  }

  /** Rewrites the events that `change` alters. It must not alter their keys. */
  update(change: (event: Event) => Event): void {
    for (const entry of this.#entries.values()) {
      const event = this.#read(entry);
      const changed = event === null ? null : change(event);
      if (isDeepStrictEqual(changed, event)) continue;
      entry.event = changed;
      this.#unsaved.set(entry.path, JSON.stringify(changed));
    }
    this.save();
  }

  /** Drops an event without recording it. A power failure may bring it back. */
  discard(event: Event): void {
    this.#delete(digestOf(this.#kind.key(event)));
  }

  /**
   * Passes each event to `record`, oldest first and including those that are added meanwhile, and then removes it. If
   * `record` returns false or rejects, that event and the later ones keep waiting. Rejects with UnreadableEventError at
   * the end if it has skipped a file.
   */
  async flush(record: (event: Event) => Promise<boolean>): Promise<void> {
    this.save();
    let unreadablePath: string | null = null;
    let hasRemoved = false;
    try {
      for (const [digest, entry] of this.#entries) {
        const event = this.#read(entry);
        // If the file is gone, another instance has recorded the event, or an operator has removed it.
        if (event === null && existsSync(entry.path)) {
          unreadablePath = entry.path;
          continue;
        }
        if (event !== null && !(await record(event))) break;
        this.#delete(digest);
        hasRemoved = true;
      }
    } finally {
      if (hasRemoved) this.#onDisk(() => syncFolder(this.#folder));
    }
    if (unreadablePath === null) return;
    this.save();
    throw new UnreadableEventError(unreadablePath);
  }

  /** Moves the events of released files into files of their own, as `add`, `update` and `flush` also do. */
  save(): void {
    if (this.#unsaved.size === 0 && this.#releasedFiles.length === 0) return;
    this.#onDisk(() => {
      writeFiles(this.#folder, this.#unsaved, FILE_MODE);
      this.#unsaved.clear();
      if (this.#releasedFiles.length === 0) return;
      for (const file of this.#releasedFiles) file.clear();
      syncFolder(this.#folder);
      this.#releasedFiles = [];
    });
  }

  #load(layout: Layout): void {
    const { name, key } = this.#kind;
    removeUnfinishedFiles(this.#folder);
    for (const file of listPendingFiles(this.#folder).filter(({ kind }) => kind === name)) {
      this.#lastSequence = file.sequence;
      if (!this.#entries.has(file.digest))
        this.#entries.set(file.digest, { path: pendingPath(this.#folder, file), event: null });
    }
    this.#releasedFiles = RELEASED_FORMATS.find(({ kind }) => kind === name)?.read(layout) ?? [];
    for (const text of this.#releasedFiles.flatMap(({ events }) => events)) {
      const event = this.#parse(text);
      if (event === null) this.#append(digestOf(text), null, '');
      else this.#append(digestOf(key(event)), event, text);
    }
  }

  /** Returns false if an event with this key is already waiting. An unreadable one is replaced. */
  #append(digest: string, event: Event | null, text: string): boolean {
    const known = this.#entries.get(digest);
    if (known && this.#read(known) !== null) return false;
    const path =
      known?.path ??
      pendingPath(this.#folder, { kind: this.#kind.name, sequence: ++this.#lastSequence, digest });
    this.#entries.set(digest, { path, event });
    this.#unsaved.set(path, text);
    return !known;
  }

  #parse(text: string): Event | null {
    return this.#kind.schema.safeParse(parseJsonOrNull(text)).data ?? null;
  }

  #read(entry: Entry<Event>): Event | null {
    try {
      if (entry.event !== null) return entry.event;
      const text = readFileSync(entry.path, 'utf8');
      // JSON that does not fit the schema may be an event of a later version, and stays.
      if (text !== '' && parseJsonOrNull(text) === null) this.#unsaved.set(entry.path, '');
      entry.event = this.#parse(text);
      return entry.event;
    } catch {
      return null; // `flush` reports it.
    }
  }

  #delete(digest: string): void {
    const path = this.#entries.get(digest)?.path;
    if (path === undefined) return;
    this.#entries.delete(digest);
    this.#unsaved.delete(path);
    this.#onDisk(() => {
      rmSync(path, { force: true });
      rmSync(path + TEMPORARY_SUFFIX, { force: true }); // Left by a failed write.
    });
  }

  #onDisk(work: () => void): void {
    try {
      work();
    } catch (error) {
      if (!this.#onDiskError) throw error;
      this.#onDiskError(error as Error);
    }
  }
}
