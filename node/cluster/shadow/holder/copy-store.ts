/**
 * Stores copies of messages that other gateways accepted: `shadow/<owner>/<epoch>/<spoolId>.sgf`.
 *
 * The epoch is the owner's at the time of the copy request, not the one in the message's name. Once the owner's spool
 * is at a later epoch, all copies from earlier ones are due for adoption. Copies are sealed, so this process cannot
 * read them.
 *
 * `put` resolves when the data and the name are durable, and one directory sync serves all waiting calls. It rejects
 * with CopyError `cut-off` (the size differs from the declared one) or `full`, or with a system error.
 */

import { mkdirSync, readdirSync, renameSync, rmSync, statfsSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { readWholeBody } from '#node/cluster/peer/link/peer-route.ts';
import { syncFolder } from '#node/platform/files/atomic/sync-folder.ts';
import { FOLDER_MODE } from '#node/platform/files/modes.ts';
import { parseSpoolFileName, SPOOL_FILE_SUFFIX } from '#node/storage/spool/spool-id.ts';
import { CopyFolder } from './copy-folder.ts';

/** A copy up to this size is buffered and written at once. Larger ones are streamed. */
const BUFFERED_BYTES_MAX = 512 * 1024;
const FREE_SPACE_CHECK_MS = 500;
const OWNER_PATTERN = /^[a-z0-9-]{1,80}$/;

export class CopyError extends Error {
  readonly code: 'cut-off' | 'full';
  constructor(code: CopyError['code'], message: string) {
    super(message);
    this.name = 'CopyError';
    this.code = code;
  }
}

export type CopyBody = Readable | Promise<Buffer | null>;

export interface StoredEpoch {
  readonly epoch: number;
  readonly ids: ReadonlySet<string>;
}

export class CopyStore {
  readonly #root: string;
  readonly #freeBytesMin: number;
  readonly #owners = new Map<string, Map<number, Set<string>>>();
  /** By `<owner>/<epoch>`. */
  readonly #folders = new Map<string, CopyFolder>();
  /** Copies being written. A discard can arrive before the write ends, if the owner stopped waiting for it. */
  readonly #pendingWrites = new Set<{ readonly owner: string; readonly id: string; isCancelled: boolean }>();
  #freeBytes = 0;
  #freeCheckedMs = Number.NEGATIVE_INFINITY;

  /** Removes unfinished copies from an earlier run, which were never acknowledged. */
  constructor(root: string, freeBytesMin: number) {
    this.#root = root;
    this.#freeBytesMin = freeBytesMin;
    mkdirSync(root, { recursive: true, mode: FOLDER_MODE });
    for (const owner of this.ownersOnDisk()) {
      for (const name of readdirSync(join(root, owner))) {
        if (!/^\d+$/.test(name)) continue;
        for (const file of readdirSync(join(root, owner, name))) {
          const id = parseSpoolFileName(file);
          if (id !== null) this.#getOrCreateIds(owner, Number(name)).add(id);
          else rmSync(join(root, owner, name, file), { force: true });
        }
      }
    }
  }

  #getOrCreateIds(owner: string, epoch: number): Set<string> {
    const epochs = this.#owners.get(owner) ?? new Map<number, Set<string>>();
    this.#owners.set(owner, epochs);
    const ids = epochs.get(epoch) ?? new Set<string>();
    epochs.set(epoch, ids);
    return ids;
  }

  ownerFolder(owner: string): string {
    if (!OWNER_PATTERN.test(owner)) throw new Error('not a node id');
    return join(this.#root, owner);
  }

  copyPath(owner: string, epoch: number, id: string): string {
    return join(this.ownerFolder(owner), String(epoch), `${id}${SPOOL_FILE_SUFFIX}`);
  }

  owners(): string[] {
    return [...this.#owners.keys()];
  }

  /** Includes owners without copies. The directory contains this gateway's own state files too. */
  ownersOnDisk(): string[] {
    return readdirSync(this.#root, { withFileTypes: true })
      .filter((entry) => entry.isDirectory() && OWNER_PATTERN.test(entry.name))
      .map(({ name }) => name);
  }

  /** Whether a copy is stored or being written. */
  has(owner: string, id: string): boolean {
    const isBeingWritten = [...this.#pendingWrites].some((write) => write.owner === owner && write.id === id);
    return isBeingWritten || this.listEpochs(owner).some(({ ids }) => ids.has(id));
  }

  /** Oldest first. */
  listEpochs(owner: string): StoredEpoch[] {
    const epochs = [...(this.#owners.get(owner) ?? [])];
    return epochs.map(([epoch, ids]) => ({ epoch, ids })).sort((a, b) => a.epoch - b.epoch);
  }

  get count(): number {
    let count = 0;
    for (const epochs of this.#owners.values()) for (const ids of epochs.values()) count += ids.size;
    return count;
  }

  /** Omits owners without copies. */
  countsByOwner(): { node: string; messages: number }[] {
    return [...this.#owners].flatMap(([node, epochs]) => {
      const sets = [...epochs.values()].filter(({ size }) => size > 0);
      return sets.length === 0 ? [] : [{ node, messages: sets.reduce((all, ids) => all.union(ids)).size }];
    });
  }

  /** `body` is a stream, or a promise of the complete data (null if it will never arrive). */
  async put(owner: string, epoch: number, id: string, body: CopyBody, sizeBytes: number): Promise<void> {
    this.#checkFreeSpace(sizeBytes);
    const folder = this.#getOrCreateFolder(owner, epoch);
    const write = { owner, id, isCancelled: false };
    this.#pendingWrites.add(write);
    let tempPath: string | null = null;
    try {
      tempPath = await writeTempFile(folder, body, sizeBytes);
      if (write.isCancelled) throw new CopyError('cut-off', 'discarded while it was being written');
      folder.commit(tempPath, id, sizeBytes);
    } catch (error) {
      if (tempPath !== null) rmSync(tempPath, { force: true });
      throw error;
    } finally {
      this.#pendingWrites.delete(write);
    }
    this.#getOrCreateIds(owner, epoch).add(id);
    await folder.sync();
  }

  #checkFreeSpace(sizeBytes: number): void {
    const nowMs = performance.now();
    if (nowMs - this.#freeCheckedMs >= FREE_SPACE_CHECK_MS) {
      const { bavail, bsize } = statfsSync(this.#root);
      this.#freeBytes = bavail * bsize;
      this.#freeCheckedMs = nowMs;
    }
    if (this.#freeBytes - sizeBytes < this.#freeBytesMin)
      throw new CopyError('full', 'not enough disk space for copies');
  }

  #getOrCreateFolder(owner: string, epoch: number): CopyFolder {
    const existing = this.#folders.get(`${owner}/${epoch}`);
    if (existing) return existing;
    const path = join(this.ownerFolder(owner), String(epoch));
    mkdirSync(path, { recursive: true, mode: FOLDER_MODE });
    for (const parent of [this.ownerFolder(owner), this.#root]) syncFolder(parent);
    const folder = new CopyFolder(path);
    this.#folders.set(`${owner}/${epoch}`, folder);
    return folder;
  }

  /** Discards copies from any epoch. Not synced: a copy that reappears after a power failure is discarded again. */
  async discard(owner: string, ids: readonly string[]): Promise<void> {
    for (const write of this.#pendingWrites) {
      if (write.owner === owner && ids.includes(write.id)) write.isCancelled = true;
    }
    for (const { epoch } of this.listEpochs(owner)) {
      const storedIds = this.#getOrCreateIds(owner, epoch);
      for (const id of ids) if (storedIds.delete(id)) await this.#getOrCreateFolder(owner, epoch).remove(id);
    }
  }

  /** Moves the copy, if present, to `target`, where it becomes a local message. The caller syncs the target directory. */
  moveOut(owner: string, epoch: number, id: string, target: string): void {
    if (!this.#getOrCreateIds(owner, epoch).delete(id)) return;
    this.#folders.get(`${owner}/${epoch}`)?.forget(id);
    renameSync(this.copyPath(owner, epoch, id), target);
  }

  /** Makes the removal of the moved copies' old names durable, because their files will eventually be overwritten. */
  syncMoves(owner: string, epoch: number): Promise<void> {
    return this.#getOrCreateFolder(owner, epoch).sync();
  }

  async close(): Promise<void> {
    for (const folder of this.#folders.values()) await folder.close();
  }
}

async function writeTempFile(folder: CopyFolder, body: CopyBody, sizeBytes: number): Promise<string> {
  const isStream = body instanceof Readable;
  if (isStream && sizeBytes > BUFFERED_BYTES_MAX) return folder.streamToTemp(enforceLength(body, sizeBytes));
  const bytes = await (isStream ? readWholeBody(body, sizeBytes) : body);
  if (bytes?.length !== sizeBytes)
    throw new CopyError('cut-off', `did not receive the declared ${sizeBytes} bytes`);
  return folder.writeTemp(bytes);
}

async function* enforceLength(body: AsyncIterable<Buffer>, sizeBytes: number): AsyncGenerator<Buffer> {
  let bytes = 0;
  for await (const chunk of body) {
    bytes += chunk.length;
    yield chunk;
  }
  if (bytes !== sizeBytes) throw new CopyError('cut-off', `${bytes} of ${sizeBytes} bytes`);
}
