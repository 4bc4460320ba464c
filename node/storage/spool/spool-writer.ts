/**
 * The writing side of the spool: messages are sealed to the spool key and durable before the 250 reply.
 *
 * Data must be synced before the name appears, and the name before the 250. This uses one file per message, one O_DSYNC
 * write, a rename, and one folder sync shared by all waiting messages. If there is a spare file (spare-files.ts), it is
 * overwritten instead of creating a new one.
 *
 * On ext4 with 20 concurrent 10 KB messages, a folder sync per message would cost a third of the throughput. To delay
 * or fail the syncs in a test, intercept `pwrite64` and `pwritev` in this process, and `fdatasync` (large messages) and
 * `fsync` (folder) in the one that syncs for it (node/platform/files/delegated-sync.ts).
 *
 * After a failed sync (EIO) the spool is `broken`: the kernel may have dropped unwritten data, so nothing is accepted
 * until an operator has investigated and restarted the process. `full` clears by itself.
 */
import { readdirSync, rmSync, statfsSync } from 'node:fs';
import { join } from 'node:path';
import { FolderSync } from './folder-sync.ts';
import {
  IncomingSpoolFile,
  type SealedHeader,
  type SpoolFolders,
  type SpoolingHook,
} from './incoming-spool-file.ts';
import { SpareFiles } from './spare-files.ts';
import type { SpoolPublicKey } from './spool-public-key.ts';

const FREE_CHECK_MS = 500; // At 100 MB/s, less than freeBytesMin is written between two checks.
const DISK_FULL_CODES = ['ENOSPC', 'EDQUOT', 'EFBIG'];

export type SpoolState = 'ready' | 'full' | 'broken';

export class SpoolError extends Error {
  readonly code: 'spool-full' | 'spool-broken' | 'spool-fault' | 'not-copied';
  constructor(code: SpoolError['code'], message: string) {
    super(message);
    this.name = 'SpoolError';
    this.code = code;
  }
}

export interface SpoolWriterOptions {
  readonly incoming: string;
  readonly ready: string;
  /** The folder of spare files from finished messages. Without it, every file is new. */
  readonly spare?: string | undefined;
  readonly publicKey: SpoolPublicKey;
  readonly freeBytesMin: number;
  /** Called once, when a sync fails. */
  readonly onBroken: (error: Error) => void;
}

export class SpoolWriter {
  readonly #options: SpoolWriterOptions;
  readonly #folders: SpoolFolders;
  #broken = false;
  #freeBytes = 0;
  #freeCheckedMs = Number.NEGATIVE_INFINITY;

  private constructor(options: SpoolWriterOptions, readySync: FolderSync, spares: SpareFiles | undefined) {
    this.#options = options;
    this.#folders = { ...options, readySync, spares };
  }

  /** Removes what an earlier run left unfinished, none of which was acknowledged with 250. */
  static async open(options: SpoolWriterOptions): Promise<SpoolWriter> {
    for (const name of readdirSync(options.incoming)) {
      rmSync(join(options.incoming, name), { force: true, recursive: true });
    }
    const spares = options.spare === undefined ? undefined : new SpareFiles(options.spare);
    return new SpoolWriter(options, await FolderSync.open(options.ready, spares), spares);
  }

  /** Whether a message of `declaredBytes` can be accepted. */
  getState(declaredBytes: number): SpoolState {
    if (this.#broken) return 'broken';
    const nowMs = performance.now();
    if (nowMs - this.#freeCheckedMs >= FREE_CHECK_MS) {
      const { bavail, bsize } = statfsSync(this.#options.incoming);
      this.#freeBytes = bavail * bsize;
      this.#freeCheckedMs = nowMs;
    }
    return this.#freeBytes - declaredBytes < this.#options.freeBytesMin ? 'full' : 'ready';
  }

  createFile(spoolId: string, headerBytesMax: number): IncomingSpoolFile {
    return new IncomingSpoolFile(spoolId, headerBytesMax, this.#folders);
  }

  /** Resolves when the message is on stable storage. Otherwise rejects with a `SpoolError`, leaving nothing behind. */
  async commit(
    message: IncomingSpoolFile,
    header: SealedHeader,
    hook: SpoolingHook | null = null,
  ): Promise<void> {
    if (this.#broken) {
      message.abort();
      throw new SpoolError('spool-broken', 'an earlier sync failed');
    }
    try {
      await message.commit(header, hook);
    } catch (error) {
      if (error instanceof SpoolError) throw error; // Thrown by `hook`.
      throw this.#classify(error as NodeJS.ErrnoException);
    }
  }

  #classify(error: NodeJS.ErrnoException): SpoolError {
    if (DISK_FULL_CODES.includes(error.code ?? '')) {
      this.#freeCheckedMs = Number.NEGATIVE_INFINITY;
      return new SpoolError('spool-full', error.message);
    }
    const isSync = error.syscall === 'fsync' || error.syscall === 'fdatasync';
    if (!isSync && error.code !== 'EIO' && error.code !== 'EROFS') {
      return new SpoolError('spool-fault', error.message);
    }
    if (!this.#broken) {
      this.#broken = true;
      this.#options.onBroken(error);
    }
    return new SpoolError('spool-broken', error.message);
  }

  async close(): Promise<void> {
    await this.#folders.readySync.close();
  }
}
