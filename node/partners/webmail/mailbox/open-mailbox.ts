/** An unlocked mailbox: lists and opens its messages. */

import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import type { MessageHeader } from '#domain/partners/webmail/message-header.ts';
import type { ItemRow } from '#node/partners/webmail/store/mailbox-rows.ts';
import type { Client } from '#node/platform/ipc/port.ts';
import { openWithPrivateKey } from '#node/storage/spool/sealed-box.ts';
import { type OpenedFile, openSealedFile, SealedFileError } from '#node/storage/spool/sealed-file.ts';
import { HeaderCache, INDEXED_MIN, type NewIndex } from './header-cache.ts';
import type { ItemCalls } from './item-calls.ts';
import type { Keyring } from './keyring.ts';

export interface ListedMessage {
  readonly row: ItemRow;
  readonly header: MessageHeader;
}

export interface OpenMessage extends OpenedFile<MessageHeader> {
  readonly row: ItemRow;
  /** The names of the adjacent messages in its folder. */
  readonly newer: string | null;
  readonly older: string | null;
}

export type Folder = 'inbox' | 'sent';

export interface OpenMailbox {
  /** Newest first, without opening the messages. */
  listRows(mailFolder: Folder): Promise<readonly ItemRow[]>;
  /** Messages deleted in the meantime are skipped. */
  withHeaders(rows: readonly ItemRow[]): Promise<readonly ListedMessage[]>;
  /** A new header index for the next session, or null if none is needed. */
  buildIndex(): Promise<NewIndex | null>;
  /**
   * The caller must close the result. Returns null if there is no such message, and rejects with SealedFileError if it
   * is damaged.
   */
  openMessage(name: string): Promise<OpenMessage | null>;
}

const NAME_PREFIXES: Readonly<Record<Folder, string>> = { inbox: 'm.', sent: 's.' };
/** The number of headers to read before yielding to the browser's other requests. */
const BATCH_SIZE = 50;
/** After this, the prefetched list may be stale. */
const PREFETCH_MS = 2_000;

export function openMailbox(folder: string, keyring: Keyring, parent: Client<ItemCalls>): OpenMailbox {
  const open = (row: ItemRow) => openMailboxFile(folder, keyring, row);
  const headers = new HeaderCache(open);
  const getItems = prefetchItems(parent);

  return {
    listRows: async (mailFolder) => filterByPrefix(await getItems(), NAME_PREFIXES[mailFolder]),
    async withHeaders(rows) {
      if (rows.length >= INDEXED_MIN) await headers.loadIndex(getItems);
      const listed: ListedMessage[] = [];
      for (const [i, row] of rows.entries()) {
        const header = await headers.get(row);
        if (header) listed.push({ row, header });
        if (i % BATCH_SIZE === BATCH_SIZE - 1) await setImmediate();
      }
      return listed;
    },
    buildIndex: async () => (headers.size < INDEXED_MIN ? null : headers.rebuildIndex(await getItems())),
    async openMessage(name) {
      if (!/^[ms]\./.test(name)) return null;
      const rows = filterByPrefix(await getItems(), name.slice(0, 2));
      const position = rows.findIndex((candidate) => candidate.name === name);
      const row = rows[position];
      if (!row) return null;
      const neighbours = { newer: rows[position - 1]?.name ?? null, older: rows[position + 1]?.name ?? null };
      const file = await open(row).catch((error: NodeJS.ErrnoException) => {
        if (error.code === 'ENOENT') return null; // Deleted meanwhile.
        throw error;
      });
      return file && { ...file, row, ...neighbours };
    },
  };
}

/** Lists the items while the browser follows the sign-in redirect. The returned function uses that list once, if it is recent. */
function prefetchItems(parent: Client<ItemCalls>): () => Promise<readonly ItemRow[]> {
  let prefetched: Promise<readonly ItemRow[]> | null = parent.listItems({});
  prefetched.catch(() => {});
  setTimeout(() => {
    prefetched = null;
  }, PREFETCH_MS).unref();
  return () => {
    const items = prefetched ?? parent.listItems({});
    prefetched = null;
    return items;
  };
}

/** Newest first. */
const filterByPrefix = (items: readonly ItemRow[], prefix: string): readonly ItemRow[] =>
  items
    .filter(({ name }) => name.startsWith(prefix))
    .sort((a, b) => b.atMs - a.atMs || (a.name < b.name ? 1 : -1));

/** Rejects with SealedFileError when any part of it is damaged, with ENOENT when it was deleted meanwhile. */
export function openMailboxFile(
  folder: string,
  keyring: Keyring,
  { name, version }: ItemRow,
): Promise<OpenedFile<MessageHeader>> {
  return openSealedFile<MessageHeader>(join(folder, `${name}.${version}.sgf`), async (sealedFileKey) => {
    // A row that was recovered from its file does not say which key it is sealed to.
    for (const key of keyring.keys) {
      try {
        return openWithPrivateKey(key, sealedFileKey);
      } catch {
        // Try the next key.
      }
    }
    throw new SealedFileError('cannot decrypt the file key');
  });
}
