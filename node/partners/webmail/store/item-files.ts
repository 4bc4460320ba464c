/** A webmail server's sealed files. Each mailbox has its own folder, so that a session can be confined to it. */

import { randomBytes } from 'node:crypto';
import { mkdirSync, renameSync, rmSync, statfsSync, statSync } from 'node:fs';
import { open, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { ITEM_NAME } from '#node/partners/webmail/protocol/delivery.ts';
import { FOLDER_MODE } from '#node/platform/files/modes.ts';
import { writeStreamed } from '#node/platform/files/write-streamed.ts';
import { FolderSync } from '#node/storage/spool/folder-sync.ts';
import type { ItemRow } from './mailbox-rows.ts';

const ITEM_FILE_PATTERN = /^(.+)\.(\d{1,15})\.sgf$/;

/** The disk is full; a later attempt may succeed. */
export class StoreFullError extends Error {}

/** A complete temporary file. */
export interface TempFile {
  readonly path: string;
  readonly sizeBytes: number;
}

type ItemId = Pick<ItemRow, 'name' | 'version'>;

export interface ItemFiles {
  folderPath(mailbox: string): string;
  filePath(mailbox: string, item: ItemId): string;
  exists(mailbox: string, item: ItemId): boolean;
  /** Writes and syncs a temporary file. Rejects with `StoreFullError`, and leaves nothing behind on failure. */
  write(content: AsyncIterable<Uint8Array>): Promise<TempFile>;
  /** Moves the file into the mailbox. It is durable once this resolves. */
  commit(tempFile: TempFile, mailbox: string, item: ItemId): Promise<void>;
  /** Deletes the temporary file. */
  discard(tempFile: TempFile): void;
  remove(mailbox: string, item: ItemId): void;
  /** The files in a mailbox's folder. */
  list(mailbox: string): Promise<ItemId[]>;
  readonly freeBytes: number;
  close(): Promise<void>;
}

export async function openItemFiles(folder: string, freeBytesMin: number): Promise<ItemFiles> {
  const incomingFolder = join(folder, 'incoming');
  const itemsFolder = join(folder, 'items');
  rmSync(incomingFolder, { recursive: true, force: true }); // These files were never acknowledged.
  for (const path of [incomingFolder, itemsFolder]) mkdirSync(path, { recursive: true, mode: FOLDER_MODE });
  const itemsSync = await FolderSync.open(itemsFolder);
  /** Mailboxes whose folder is on stable storage. */
  const syncedFolders = new Set<string>();
  const folderPath = (mailbox: string): string => join(itemsFolder, mailbox);
  const filePath = (mailbox: string, { name, version }: ItemId): string =>
    join(folderPath(mailbox), `${name}.${version}.sgf`);
  const freeBytes = (): number => {
    const { bavail, bsize } = statfsSync(folder);
    return bavail * bsize;
  };

  return {
    folderPath,
    filePath,
    exists: (mailbox, item) => statSync(filePath(mailbox, item), { throwIfNoEntry: false }) !== undefined,
    async write(content) {
      if (freeBytes() < freeBytesMin) throw new StoreFullError('the disk is full');
      const path = join(incomingFolder, randomBytes(16).toString('hex'));
      try {
        return { path, sizeBytes: await writeStreamed(path, content) };
      } catch (error) {
        const isFull = ['ENOSPC', 'EDQUOT'].includes((error as NodeJS.ErrnoException).code ?? '');
        throw isFull ? new StoreFullError((error as Error).message) : error;
      }
    },
    async commit(tempFile, mailbox, item) {
      const target = folderPath(mailbox);
      if (!syncedFolders.has(mailbox)) {
        mkdirSync(target, { recursive: true, mode: FOLDER_MODE });
        await itemsSync.sync();
        syncedFolders.add(mailbox);
      }
      renameSync(tempFile.path, filePath(mailbox, item));
      const directory = await open(target, 'r');
      await directory.sync().finally(() => directory.close());
    },
    discard: ({ path }) => rmSync(path, { force: true }),
    remove: (mailbox, item) => rmSync(filePath(mailbox, item), { force: true }),
    async list(mailbox) {
      const fileNames = await readdir(folderPath(mailbox)).catch((error: NodeJS.ErrnoException) => {
        if (error.code === 'ENOENT') return []; // No mail yet.
        throw error;
      });
      return fileNames.flatMap((file) => {
        const [, name = '', version] = ITEM_FILE_PATTERN.exec(file) ?? [];
        return ITEM_NAME.test(name) ? [{ name, version: Number(version) }] : [];
      });
    },
    get freeBytes() {
      return freeBytes();
    },
    close: () => itemsSync.close(),
  };
}
