/**
 * A message being written to the spool: `push` its bytes, then `commit` or `abort`.
 *
 * A small message is buffered and written in one go. A larger one streams to its file in sealed chunks, and its header
 * is written last. `commit` resolves when the message would survive a power cut: data synced, renamed from `incoming`
 * into `ready`, folder synced. Until then no file has a spooled message's name.
 */

import { fstatSync, renameSync, rmSync } from 'node:fs';
import { type FileHandle, open } from 'node:fs/promises';
import type { SpoolHeader } from '#domain/formats/smtp/envelope.ts';
import type { VisitorSubmissionHeader } from '#domain/partners/contact/visitor-submission.ts';
import type { MessageHeader } from '#domain/partners/webmail/message-header.ts';
import type { SubmissionHeader } from '#domain/partners/webmail/submission.ts';
import { syncOpenFile } from '#node/platform/files/delegated-sync.ts';
import { FILE_MODE } from '#node/platform/files/modes.ts';
import { endOfTick } from '#node/platform/runtime/batch.ts';
import type { FolderSync } from './folder-sync.ts';
import { Sealer } from './sealed-file.ts';
import type { SpareFiles } from './spare-files.ts';
import { SPOOL_FILE_SUFFIX } from './spool-id.ts';
import type { SpoolPublicKey } from './spool-public-key.ts';
import { writeChunks } from './write-chunks.ts';
import { writeWithDsync } from './write-with-dsync.ts';

/**
 * Runs concurrently with the write, and must also succeed before the rename. It gets the sealed bytes, or null for a
 * large message, whose file `incoming/<spoolId>.tmp` is complete but not yet synced.
 */
export type SpoolingHook = (sizeBytes: number, bytes: Uint8Array | null) => Promise<void>;

/** The spool's header, or one of webmail, which uses the same sealing. */
export type SealedHeader = SpoolHeader | MessageHeader | SubmissionHeader | VisitorSubmissionHeader;

/** Messages up to this size are sealed and written in one go. At most 128 MB for 500 connections, and usually a few KB each. */
export const MEMORY_BYTES_MAX = 256 * 1024;
/** The write size when streaming: few system calls, and little memory per connection. */
const WRITE_BYTES = 512 * 1024;

export interface SpoolFolders {
  readonly incoming: string;
  readonly ready: string;
  readonly readySync: FolderSync;
  readonly spares: SpareFiles | undefined;
  readonly publicKey: SpoolPublicKey;
}

export class IncomingSpoolFile {
  readonly spoolId: string;
  readonly #folders: SpoolFolders;
  readonly #path: string;
  readonly #sealer: Sealer;
  readonly #headerBytesMax: number;
  #buffered: Uint8Array[] = [];
  #bufferedBytes = 0;
  /** Set once the message is streaming. */
  #file: Promise<FileHandle> | null = null;
  #position = 0;
  #writes: Promise<void> = Promise.resolve();
  #sizeBytes = 0;
  #failure: unknown = null;

  /** `headerBytesMax` is an upper bound for the committed header's JSON. */
  constructor(spoolId: string, headerBytesMax: number, folders: SpoolFolders) {
    this.spoolId = spoolId;
    this.#folders = folders;
    this.#headerBytesMax = headerBytesMax;
    this.#path = `${folders.incoming}/${spoolId}.tmp`;
    this.#sealer = new Sealer(folders.publicKey());
  }

  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  /** `bytes` must not be modified afterwards. A returned promise signals backpressure, and never rejects. */
  push(bytes: Uint8Array): Promise<void> | undefined {
    this.#sizeBytes += bytes.length;
    if (this.#failure !== null) return undefined; // Reported at the end of the message.
    if (this.#file !== null) return this.#stream(this.#sealer.push(bytes));
    this.#buffered.push(bytes);
    this.#bufferedBytes += bytes.length;
    if (this.#bufferedBytes <= MEMORY_BYTES_MAX) return undefined;
    this.#position = this.#sealer.beginWithoutHeader(this.#headerBytesMax);
    this.#file = open(this.#path, 'wx', FILE_MODE);
    this.#file.catch((error) => this.#fail(error));
    const sealed = this.#buffered.flatMap((piece) => this.#sealer.push(piece));
    this.#buffered = [];
    this.#bufferedBytes = 0;
    return this.#stream(sealed);
  }

  /** Rejects with the error of the file system or of `hook`, leaving nothing of the message behind. */
  async commit(header: SealedHeader, hook: SpoolingHook | null = null): Promise<void> {
    const target = `${this.#folders.ready}/${this.spoolId}${SPOOL_FILE_SUFFIX}`;
    try {
      if (this.#file === null) await this.#writeSmall(header, hook);
      else await this.#finishLarge(this.#file, header, hook);
      // While syncs are failing, find out before `protect` can see the message. Otherwise each retry could be delivered.
      if (this.#folders.readySync.isFailing) await this.#folders.readySync.sync();
      renameSync(this.#path, target);
    } catch (error) {
      rmSync(this.#path, { force: true });
      throw error;
    }
    try {
      await this.#folders.readySync.sync();
    } catch (error) {
      // The message may already be in progress. It then arrives twice, because the sender gets a 4xx reply.
      rmSync(target, { force: true });
      throw error;
    }
  }

  async #writeSmall(header: SealedHeader, hook: SpoolingHook | null): Promise<void> {
    const buffered = this.#buffered;
    this.#buffered = [];
    await endOfTick();
    const sealedBytes = Buffer.concat(this.#sealer.sealAll(header, buffered));
    const writing = writeWithDsync(this.#path, sealedBytes, this.#folders.spares);
    await (hook === null ? writing : awaitBoth(writing, hook(sealedBytes.length, sealedBytes)));
  }

  async #finishLarge(
    opening: Promise<FileHandle>,
    header: SealedHeader,
    hook: SpoolingHook | null,
  ): Promise<void> {
    this.#buffer(this.#sealer.end());
    this.#flush();
    this.#position = 0;
    this.#buffer(this.#sealer.sealHeader(header));
    this.#flush();
    await this.#writes;
    const file = await opening;
    try {
      if (this.#failure !== null) throw this.#failure;
      const { size } = fstatSync(file.fd);
      const syncing = syncOpenFile(file.fd, this.#path, 'fdatasync');
      await (hook === null ? syncing : awaitBoth(syncing, hook(size, null)));
    } finally {
      file.close().catch(() => {}); // It is synced or abandoned, so a close error loses nothing.
    }
  }

  /** Discards the message. Must not be called after `commit`. */
  abort(): void {
    this.#fail(new Error('aborted'));
    if (this.#file === null) return;
    const close = async (): Promise<void> => {
      const file = await this.#file?.catch(() => null);
      await this.#writes;
      await file?.close();
      rmSync(this.#path, { force: true });
    };
    close().catch(() => {}); // Anything left behind is removed at the next start.
  }

  #buffer(sealed: readonly Buffer[]): void {
    for (const piece of sealed) {
      this.#buffered.push(piece);
      this.#bufferedBytes += piece.length;
    }
  }

  #stream(sealed: readonly Buffer[]): Promise<void> | undefined {
    this.#buffer(sealed);
    return this.#bufferedBytes >= WRITE_BYTES ? this.#flush() : undefined;
  }

  /** One write at a time. The next is prepared while it runs, and after that the sender has to wait. */
  #flush(): Promise<void> {
    const previous = this.#writes;
    const sealed = this.#buffered;
    const position = this.#position;
    this.#position += this.#bufferedBytes;
    this.#buffered = [];
    this.#bufferedBytes = 0;
    this.#writes = previous.then(async () => {
      if (this.#failure !== null) return;
      try {
        await writeChunks(await this.#file!, sealed, position);
      } catch (error) {
        this.#fail(error);
      }
    });
    return previous;
  }

  #fail(error: unknown): void {
    this.#failure ??= error;
    this.#buffered = [];
    this.#bufferedBytes = 0;
  }
}

/** Waits for both even if one fails, so that nothing still uses the file when the caller removes it. */
async function awaitBoth(writing: Promise<void>, hookResult: Promise<void>): Promise<void> {
  for (const result of await Promise.allSettled([writing, hookResult])) {
    if (result.status === 'rejected') throw result.reason;
  }
}
