/**
 * The files of one owner's copies under one epoch: written whole, renamed, and written over when their mail is done.
 *
 * Making a file and removing it costs a file system more than the octets of a small mail. So a discarded copy stays for
 * a while as a spare: a draft (`<number>.tmp`), which a start removes like any other.
 * Safe:   a spare had the name of a copy. Were it written over before the end of that name is on stable storage, a power
 *         cut could bring the name back with another mail. So it is used only after a sync that began after its renaming.
 * Rest:   the sealed octets of a discarded copy stay until they are written over, REST_MS at most twice.
 * Errors: of the system, as they are.
 */
import { closeSync, constants, fstatSync, openSync, renameSync, rmSync, write } from 'node:fs';
import { open, unlink } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { FILE_MODE } from '#node/platform/files/modes.ts';
import { FolderSync } from '#node/storage/spool/folder-sync.ts';
import { SPOOL_FILE_SUFFIX } from '#node/storage/spool/spool-id.ts';
import { writeSynced } from '#node/storage/spool/synced-file.ts';

const SPARE_BYTES_MAX = 128 * 1024; // Most mails. With SPARES_MAX of them at most 128 MB, usually some 16 MB.
const SPARES_MAX = 1024; // What arrives in a few seconds ahead of what leaves.
const REST_MS = 60_000;
const WRITE_BYTES = 1024 * 1024; // Of a streaming copy: eight large mails at once need some 16 MB.

const writeAt = promisify(write);

interface Spare {
  readonly path: string;
  readonly sizeBytes: number;
  readonly sinceMs: number;
  isUsable: boolean;
}

export class CopyFolder {
  readonly #path: string;
  #sync: Promise<FolderSync> | null = null;
  /** Of the copies that may become spares. */
  readonly #sizes = new Map<string, number>();
  /** Oldest first. */
  #spares: Spare[] = [];
  #serial = 0;
  readonly #timer = setInterval(() => void this.#removeSpares(performance.now() - REST_MS), REST_MS).unref();

  /** The folder exists, and has no drafts. */
  constructor(path: string) {
    this.#path = path;
  }

  /** The path of a draft with these octets on stable storage. */
  async draftOf(bytes: Buffer): Promise<string> {
    // Sealed mails come in steps of size. Over a file of the same size a synced write is the octets alone.
    const at = this.#spares.findIndex(({ sizeBytes, isUsable }) => isUsable && sizeBytes === bytes.length);
    const [spare] = at === -1 ? [] : this.#spares.splice(at, 1);
    if (spare && (await writtenOver(spare.path, bytes))) return spare.path;
    const path = this.#newDraft();
    await writeSynced(path, bytes);
    return path;
  }

  /** The same of octets that are too many to be held at once. */
  async streamedDraftOf(chunks: AsyncIterable<Buffer>): Promise<string> {
    const path = this.#newDraft();
    try {
      await writeStreamed(path, chunks);
    } catch (error) {
      rmSync(path, { force: true });
      throw error;
    }
    return path;
  }

  /** The draft is the copy from now on; durably after the next `sync`. */
  name(draft: string, id: string, sizeBytes: number): void {
    renameSync(draft, this.#pathOf(id));
    if (sizeBytes <= SPARE_BYTES_MAX) this.#sizes.set(id, sizeBytes);
  }

  /** Resolves when all names of before the call are on stable storage. */
  async sync(): Promise<void> {
    const renamed = this.#spares.slice(this.#spares.findLastIndex(({ isUsable }) => isUsable) + 1);
    this.#sync ??= FolderSync.open(this.#path);
    await (await this.#sync).sync();
    for (const spare of renamed) spare.isUsable = true;
  }

  /** Not synced. */
  async remove(id: string): Promise<void> {
    const sizeBytes = this.#sizes.get(id);
    this.#sizes.delete(id);
    try {
      if (sizeBytes === undefined || this.#spares.length >= SPARES_MAX) return await unlink(this.#pathOf(id));
      const path = this.#newDraft();
      renameSync(this.#pathOf(id), path);
      this.#spares.push({ path, sizeBytes, sinceMs: performance.now(), isUsable: false });
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
    }
  }

  /** Its file has left the folder. */
  forget(id: string): void {
    this.#sizes.delete(id);
  }

  async close(): Promise<void> {
    clearInterval(this.#timer);
    await this.#removeSpares(Number.POSITIVE_INFINITY);
    await (await this.#sync)?.close();
  }

  #pathOf(id: string): string {
    return join(this.#path, `${id}${SPOOL_FILE_SUFFIX}`);
  }

  #newDraft(): string {
    this.#serial += 1;
    return join(this.#path, `${this.#serial}.tmp`);
  }

  async #removeSpares(beforeMs: number): Promise<void> {
    const old = this.#spares.filter(({ sinceMs }) => sinceMs < beforeMs);
    this.#spares = this.#spares.slice(old.length);
    for (const { path } of old) await unlink(path).catch(() => {}); // What stays is removed at the next start.
  }
}

/** False, and the file is gone, when it is not a plain spare of that size any more, or took a part only. */
async function writtenOver(path: string, bytes: Buffer): Promise<boolean> {
  let fd: number | null = null;
  let isWritten = false;
  try {
    fd = openSync(path, constants.O_WRONLY | constants.O_DSYNC);
    const { size, nlink } = fstatSync(fd);
    // With a second link someone keeps that mail.
    if (nlink === 1 && size === bytes.length) {
      isWritten = (await writeAt(fd, bytes, 0, size, 0)).bytesWritten === size;
    }
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
  } finally {
    if (fd !== null) closeSync(fd);
    if (!isWritten) rmSync(path, { force: true });
  }
  return isWritten;
}

async function writeStreamed(path: string, body: AsyncIterable<Buffer>): Promise<void> {
  const file = await open(path, 'wx', FILE_MODE);
  try {
    let chunks: Buffer[] = [];
    let bytes = 0;
    const flush = async (): Promise<void> => {
      if (bytes > 0) await file.writeFile(Buffer.concat(chunks));
      chunks = [];
      bytes = 0;
    };
    for await (const chunk of body) {
      chunks.push(chunk);
      bytes += chunk.length;
      if (bytes >= WRITE_BYTES) await flush();
    }
    await flush();
    await file.datasync();
  } finally {
    await file.close();
  }
}
