/**
 * Copies of mails that other gateways accepted, on this gateway's disk: `shadow/<owner>/<epoch>/<spoolId>.sgf`.
 *
 * The epoch is the one the owner had when it asked for the copy, not the one in the mail's name: when the owner's spool
 * is at a later epoch, everything below an earlier one is to be adopted. Copies are sealed; nobody here can read them.
 * Durability: `put` resolves when octets and name are on stable storage; one folder sync serves all who wait.
 * Errors: `put` rejects with CopyError `cut-off` (not as many octets as told) or `full`, else with that of the system.
 */

import { mkdirSync, readdirSync, renameSync, rmSync, statfsSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { wholeBody } from '#node/cluster/peer/link/peer-route.ts';
import { FOLDER_MODE } from '#node/platform/files/modes.ts';
import { syncFolder } from '#node/platform/files/sync-folder.ts';
import { SPOOL_FILE_SUFFIX, spoolIdOfFile } from '#node/storage/spool/spool-id.ts';
import { CopyFolder } from './copy-folder.ts';

/** Up to here a copy is gathered and written at once; a larger one streams. */
const GATHER_BYTES_MAX = 512 * 1024;
const FREE_CHECK_MS = 500;
const OWNER = /^[a-z0-9-]{1,80}$/;

export class CopyError extends Error {
  readonly code: 'cut-off' | 'full';
  constructor(code: CopyError['code'], message: string) {
    super(message);
    this.name = 'CopyError';
    this.code = code;
  }
}

export type CopyBody = Readable | Promise<Buffer | null>;

export interface HeldEpoch {
  readonly epoch: number;
  readonly ids: ReadonlySet<string>;
}

export class CopyStore {
  readonly #root: string;
  readonly #freeBytesMin: number;
  readonly #owners = new Map<string, Map<number, Set<string>>>();
  /** By `<owner>/<epoch>`. */
  readonly #folders = new Map<string, CopyFolder>();
  /** Copies that are being written; a discard may come before their end, after a sender that did not wait for it. */
  readonly #arriving = new Set<{ readonly owner: string; readonly id: string; isVoid: boolean }>();
  #freeBytes = 0;
  #freeCheckedMs = Number.NEGATIVE_INFINITY;

  /** Removes what an earlier run left unfinished: nobody was told that it is held. */
  constructor(root: string, freeBytesMin: number) {
    this.#root = root;
    this.#freeBytesMin = freeBytesMin;
    mkdirSync(root, { recursive: true, mode: FOLDER_MODE });
    for (const entry of readdirSync(root, { withFileTypes: true })) {
      const owner = entry.name;
      if (!entry.isDirectory() || !OWNER.test(owner)) continue; // Files of this gateway lie there, too.
      for (const name of readdirSync(join(root, owner))) {
        if (!/^\d+$/.test(name)) continue;
        for (const file of readdirSync(join(root, owner, name))) {
          const id = spoolIdOfFile(file);
          if (id !== null) this.#idsOf(owner, Number(name)).add(id);
          else rmSync(join(root, owner, name, file), { force: true });
        }
      }
    }
  }

  #idsOf(owner: string, epoch: number): Set<string> {
    const epochs = this.#owners.get(owner) ?? new Map<number, Set<string>>();
    this.#owners.set(owner, epochs);
    const ids = epochs.get(epoch) ?? new Set<string>();
    epochs.set(epoch, ids);
    return ids;
  }

  folderOf(owner: string): string {
    if (!OWNER.test(owner)) throw new Error('not a node id');
    return join(this.#root, owner);
  }

  pathOf(owner: string, epoch: number, id: string): string {
    return join(this.folderOf(owner), String(epoch), `${id}${SPOOL_FILE_SUFFIX}`);
  }

  owners(): string[] {
    return [...this.#owners.keys()];
  }

  /** Oldest first. */
  epochsOf(owner: string): HeldEpoch[] {
    const epochs = [...(this.#owners.get(owner) ?? [])];
    return epochs.map(([epoch, ids]) => ({ epoch, ids })).sort((a, b) => a.epoch - b.epoch);
  }

  get count(): number {
    let count = 0;
    for (const epochs of this.#owners.values()) for (const ids of epochs.values()) count += ids.size;
    return count;
  }

  /** `body`: its octets as they come, or all of them when they are there (null: they never will be). */
  async put(owner: string, epoch: number, id: string, body: CopyBody, sizeBytes: number): Promise<void> {
    this.#checkRoom(sizeBytes);
    const folder = this.#folderFor(owner, epoch);
    const arrival = { owner, id, isVoid: false };
    this.#arriving.add(arrival);
    let draft: string | null = null;
    try {
      draft = await draftIn(folder, body, sizeBytes);
      if (arrival.isVoid) throw new CopyError('cut-off', 'discarded before its end');
      folder.name(draft, id, sizeBytes);
    } catch (error) {
      if (draft !== null) rmSync(draft, { force: true });
      throw error;
    } finally {
      this.#arriving.delete(arrival);
    }
    this.#idsOf(owner, epoch).add(id);
    await folder.sync();
  }

  #checkRoom(sizeBytes: number): void {
    const nowMs = performance.now();
    if (nowMs - this.#freeCheckedMs >= FREE_CHECK_MS) {
      const { bavail, bsize } = statfsSync(this.#root);
      this.#freeBytes = bavail * bsize;
      this.#freeCheckedMs = nowMs;
    }
    if (this.#freeBytes - sizeBytes < this.#freeBytesMin) throw new CopyError('full', 'no room for copies');
  }

  #folderFor(owner: string, epoch: number): CopyFolder {
    const known = this.#folders.get(`${owner}/${epoch}`);
    if (known) return known;
    const path = join(this.folderOf(owner), String(epoch));
    mkdirSync(path, { recursive: true, mode: FOLDER_MODE });
    for (const above of [this.folderOf(owner), this.#root]) syncFolder(above);
    const folder = new CopyFolder(path);
    this.#folders.set(`${owner}/${epoch}`, folder);
    return folder;
  }

  /** Of whatever epoch. Not synced: one that comes back after a power cut is asked for again. */
  async discard(owner: string, ids: readonly string[]): Promise<void> {
    for (const arrival of this.#arriving) {
      if (arrival.owner === owner && ids.includes(arrival.id)) arrival.isVoid = true;
    }
    for (const { epoch } of this.epochsOf(owner)) {
      const held = this.#idsOf(owner, epoch);
      for (const id of ids) if (held.delete(id)) await this.#folderFor(owner, epoch).remove(id);
    }
  }

  /** The copy, if it is here, is a mail of this gateway from now on, at `target`. The caller syncs the folder of that. */
  moveOut(owner: string, epoch: number, id: string, target: string): void {
    if (!this.#idsOf(owner, epoch).delete(id)) return;
    this.#folders.get(`${owner}/${epoch}`)?.forget(id);
    renameSync(this.pathOf(owner, epoch, id), target);
  }

  /** Of what was moved out, the old names are gone for good: its files are written over one day. */
  syncMoves(owner: string, epoch: number): Promise<void> {
    return this.#folderFor(owner, epoch).sync();
  }

  async close(): Promise<void> {
    for (const folder of this.#folders.values()) await folder.close();
  }
}

async function draftIn(folder: CopyFolder, body: CopyBody, sizeBytes: number): Promise<string> {
  const isComing = body instanceof Readable;
  if (isComing && sizeBytes > GATHER_BYTES_MAX) return folder.streamedDraftOf(exactly(body, sizeBytes));
  const bytes = await (isComing ? wholeBody(body, sizeBytes) : body);
  if (bytes?.length !== sizeBytes)
    throw new CopyError('cut-off', `not the ${sizeBytes} octets that were told`);
  return folder.draftOf(bytes);
}

async function* exactly(body: AsyncIterable<Buffer>, sizeBytes: number): AsyncGenerator<Buffer> {
  let bytes = 0;
  for await (const chunk of body) {
    bytes += chunk.length;
    yield chunk;
  }
  if (bytes !== sizeBytes) throw new CopyError('cut-off', `${bytes} of ${sizeBytes} octets`);
}
