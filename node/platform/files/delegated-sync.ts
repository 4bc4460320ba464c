/**
 * fsync for code that may run under the Node.js permission model, which forbids it. A confined process sends the path
 * to an unconfined one, which opens and syncs it (docs/development/adr/0002-process-isolation.md).
 *
 * The writer keeps its own descriptor open meanwhile, so that the kernel remembers a write-back error until the sync
 * reports it.
 */

import { closeSync, constants, fdatasync, fstatSync, fsync, openSync, statSync } from 'node:fs';
import { resolve } from 'node:path';
import { promisify } from 'node:util';
import { concurrencyLimit } from '#node/platform/runtime/concurrency-limit.ts';

const SYSCALLS = { fsync: promisify(fsync), fdatasync: promisify(fdatasync) };
/** Without O_NONBLOCK, opening a FIFO would hang the process. */
const OPEN_FLAGS = constants.O_RDONLY | constants.O_NONBLOCK;
/** Leaves one of Node.js's four pool threads for folders, so that small messages do not wait behind large ones. */
const FILE_SYNCS_MAX = 3;

export interface SyncRequest {
  readonly path: string;
  readonly syscall: keyof typeof SYSCALLS;
}

/** A failure is returned, not thrown, because the caller needs its `code` and `syscall`. */
export type SyncResult = 'synced' | Pick<NodeJS.ErrnoException, 'code' | 'syscall' | 'message'>;

export type SyncHandler = (request: SyncRequest) => Promise<SyncResult>;

/** The call that an unconfined process serves to a confined one. */
export interface SyncPort {
  readonly sync: SyncHandler;
}

let delegate: SyncHandler | null = null;

/** A confined process calls this once, before it writes anything. */
export function delegateSyncs(handler: SyncHandler): void {
  delegate = handler;
}

/** Resolves once the file or folder that is open as `fd` is on stable storage. `path` must still be its name. */
export async function syncOpenFile(fd: number, path: string, syscall: SyncRequest['syscall']): Promise<void> {
  if (delegate === null) return SYSCALLS[syscall](fd);
  const result = await delegate({ path, syscall });
  if (result !== 'synced') throw Object.assign(new Error(result.message), result);
}

/** The unconfined side. It syncs only `folders`, which must be absolute paths, and their contents. */
export function createSyncHandler(folders: readonly string[]): SyncHandler {
  const prefixes = folders.map((folder) => `${folder}/`);
  const limitFileSyncs = concurrencyLimit(FILE_SYNCS_MAX);
  const openFolders = new Map<string, { fd: number; inode: bigint }>();

  /** Other processes sync these folders too, and a new descriptor would miss an error that one of them has seen. */
  function syncSharedFolder(path: string): Promise<void> {
    let folder = openFolders.get(path);
    if (folder === undefined) {
      const fd = openSync(path, OPEN_FLAGS);
      folder = { fd, inode: fstatSync(fd, { bigint: true }).ino };
      openFolders.set(path, folder);
    }
    const isReplaced = statSync(path, { bigint: true }).ino !== folder.inode;
    return isReplaced ? openAndSync(path, 'fsync') : SYSCALLS.fsync(folder.fd);
  }

  return async (request) => {
    const path = resolve(request.path);
    if (!prefixes.some((prefix) => `${path}/`.startsWith(prefix))) {
      return { code: 'EACCES', message: `not allowed to sync ${path}` };
    }
    try {
      if (request.syscall === 'fdatasync') await limitFileSyncs(() => openAndSync(path, 'fdatasync'));
      else if (folders.includes(path)) await syncSharedFolder(path);
      else await openAndSync(path, 'fsync');
      return 'synced';
    } catch (error) {
      const { code, syscall, message } = error as NodeJS.ErrnoException;
      return { code, syscall, message };
    }
  };
}

async function openAndSync(path: string, syscall: SyncRequest['syscall']): Promise<void> {
  const fd = openSync(path, OPEN_FLAGS);
  await SYSCALLS[syscall](fd).finally(() => closeSync(fd));
}
