/** A webmail server's sealed files. Each mailbox has its own folder, so that a session can be confined to it. */

import { randomBytes } from 'node:crypto';
import { mkdirSync, renameSync, rmSync, statfsSync, statSync } from 'node:fs';
import { open, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { ITEM_NAME } from '#node/partners/webmail/protocol/delivery.ts';
import { FILE_MODE, FOLDER_MODE } from '#node/platform/files/modes.ts';
import { FolderSync } from '#node/storage/spool/folder-sync.ts';
import type { ItemRow } from './mailbox-rows.ts';

const WRITE_BYTES = 1024 * 1024;
const FILE = /^(.+)\.(\d{1,15})\.sgf$/;

/** The disk is full; a later attempt may succeed. */
export class StoreFull extends Error {}

/** A complete temporary file. */
export interface TempFile {
  readonly path: string;
  readonly sizeBytes: number;
}

type ItemId = Pick<ItemRow, 'name' | 'version'>;

export interface ItemFiles {
  folderOf(mailbox: string): string;
  pathOf(mailbox: string, item: ItemId): string;
  exists(mailbox: string, item: ItemId): boolean;
  /** Writes and syncs a temporary file. Rejects with `StoreFull`, and leaves nothing behind on failure. */
  write(content: AsyncIterable<Uint8Array>): Promise<TempFile>;
  /** Moves the file into the mailbox. It is durable once this resolves. */
  name(tempFile: TempFile, mailbox: string, item: ItemId): Promise<void>;
  /** Deletes the temporary file. */
  drop(tempFile: TempFile): void;
  remove(mailbox: string, item: ItemId): void;
  /** The files in a mailbox's folder. */
  list(mailbox: string): Promise<ItemId[]>;
  readonly freeBytes: number;
  close(): Promise<void>;
}

export async function openItemFiles(folder: string, freeBytesMin: number): Promise<ItemFiles> {
  const [incoming, items] = [join(folder, 'incoming'), join(folder, 'items')];
  rmSync(incoming, { recursive: true, force: true }); // These files were never acknowledged.
  for (const path of [incoming, items]) mkdirSync(path, { recursive: true, mode: FOLDER_MODE });
  const itemsSync = await FolderSync.open(items);
  /** Mailboxes whose folder is on stable storage. */
  const syncedFolders = new Set<string>();
  const folderOf = (mailbox: string): string => join(items, mailbox);
  const pathOf = (mailbox: string, { name, version }: ItemId): string =>
    join(folderOf(mailbox), `${name}.${version}.sgf`);
  const freeBytes = (): number => {
    const { bavail, bsize } = statfsSync(folder);
    return bavail * bsize;
  };

  return {
    folderOf,
    pathOf,
    exists: (mailbox, item) => statSync(pathOf(mailbox, item), { throwIfNoEntry: false }) !== undefined,
    async write(content) {
      if (freeBytes() < freeBytesMin) throw new StoreFull('the disk is full');
      const path = join(incoming, randomBytes(16).toString('hex'));
      try {
        return { path, sizeBytes: await writeAndSync(path, content) };
      } catch (error) {
        rmSync(path, { force: true });
        const isFull = ['ENOSPC', 'EDQUOT'].includes((error as NodeJS.ErrnoException).code ?? '');
        throw isFull ? new StoreFull((error as Error).message) : error;
      }
    },
    async name(tempFile, mailbox, item) {
      const target = folderOf(mailbox);
      if (!syncedFolders.has(mailbox)) {
        mkdirSync(target, { recursive: true, mode: FOLDER_MODE });
        await itemsSync.sync();
        syncedFolders.add(mailbox);
      }
      renameSync(tempFile.path, pathOf(mailbox, item));
      const directory = await open(target, 'r');
      await directory.sync().finally(() => directory.close());
    },
    drop: ({ path }) => rmSync(path, { force: true }),
    remove: (mailbox, item) => rmSync(pathOf(mailbox, item), { force: true }),
    async list(mailbox) {
      const directory = await readdir(folderOf(mailbox)).catch((error: NodeJS.ErrnoException) => {
        if (error.code === 'ENOENT') return []; // No mail yet.
        throw error;
      });
      return directory.flatMap((file) => {
        const [, name = '', version] = FILE.exec(file) ?? [];
        return ITEM_NAME.test(name) ? [{ name, version: Number(version) }] : [];
      });
    },
    get freeBytes() {
      return freeBytes();
    },
    close: () => itemsSync.close(),
  };
}

async function writeAndSync(path: string, content: AsyncIterable<Uint8Array>): Promise<number> {
  const file = await open(path, 'wx', FILE_MODE);
  let buffered: Uint8Array[] = [];
  let bufferedBytes = 0;
  let sizeBytes = 0;
  const flush = async (): Promise<void> => {
    if (bufferedBytes > 0) await file.writeFile(Buffer.concat(buffered));
    buffered = [];
    bufferedBytes = 0;
  };
  try {
    for await (const piece of content) {
      buffered.push(piece);
      bufferedBytes += piece.length;
      sizeBytes += piece.length;
      if (bufferedBytes >= WRITE_BYTES) await flush();
    }
    await flush();
    await file.datasync();
    return sizeBytes;
  } finally {
    await file.close();
  }
}
