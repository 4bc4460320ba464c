/** An unlocked mailbox: lists and opens its messages. */

import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import type { MessageHeader } from '#domain/partners/webmail/message-header.ts';
import type { ItemRow } from '#node/partners/webmail/store/mailbox-rows.ts';
import type { Client } from '#node/platform/ipc/port.ts';
import { openWithPrivateKey } from '#node/storage/spool/sealed-box.ts';
import { type OpenedFile, openSealedFile, SealedFileError } from '#node/storage/spool/sealed-file.ts';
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
  /** Keyed by name and version, since a header never changes. */
  const headers = new Map<string, MessageHeader>();
  const open: OpenRow = (row) => openMailboxFile(folder, keyring, row);

  async function getHeader(row: ItemRow): Promise<MessageHeader | null> {
    const key = headerKey(row);
    const cached = headers.get(key);
    if (cached) return cached;
    const header = await readHeader(row, open);
    if (header) headers.set(key, header);
    return header;
  }

  const index = new HeaderIndex(headers, open);
  const fetchItems = (): Promise<readonly ItemRow[]> => parent.listItems({});
  /** Fetched while the browser follows the sign-in redirect, and used once. */
  let prefetched: Promise<readonly ItemRow[]> | null = fetchItems();
  prefetched.catch(() => {});
  setTimeout(() => {
    prefetched = null;
  }, PREFETCH_MS).unref();
  const getItems = (): Promise<readonly ItemRow[]> => {
    const items = prefetched ?? fetchItems();
    prefetched = null;
    return items;
  };

  return {
    listRows: async (mailFolder) => filterByPrefix(await getItems(), NAME_PREFIXES[mailFolder]),
    async withHeaders(rows) {
      if (rows.length >= INDEXED_MIN) await index.load(getItems);
      const listed: ListedMessage[] = [];
      for (const [i, row] of rows.entries()) {
        const header = await getHeader(row);
        if (header) listed.push({ row, header });
        if (i % BATCH_SIZE === BATCH_SIZE - 1) await setImmediate();
      }
      return listed;
    },
    buildIndex: async () => (headers.size < INDEXED_MIN ? null : index.rebuild(await getItems())),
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

/** Newest first. */
const filterByPrefix = (items: readonly ItemRow[], prefix: string): readonly ItemRow[] =>
  items
    .filter(({ name }) => name.startsWith(prefix))
    .sort((a, b) => b.atMs - a.atMs || (a.name < b.name ? 1 : -1));

/** A damaged message gets an empty header, so that it is still listed. */
async function readHeader(row: ItemRow, open: OpenRow): Promise<MessageHeader | null> {
  try {
    const file = await open(row);
    file.close();
    return file.header;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null;
    if (!(error instanceof SealedFileError)) throw error;
    const { atMs, sizeBytes } = row;
    return {
      v: 1,
      from: '',
      to: '',
      cc: '',
      subject: '',
      atMs,
      sizeBytes,
      files: 0,
      writer: '',
      messageId: '',
    };
  }
}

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

/** Fewer messages than this are read directly, and this many new ones justify a new index. */
const INDEXED_MIN = 200;

const isIndex = ({ name }: ItemRow): boolean => name.startsWith('c.');
const headerKey = ({ name, version }: ItemRow): string => `${name} ${version}`;

type OpenRow = (row: ItemRow) => Promise<OpenedFile<MessageHeader>>;

interface NewIndex {
  readonly content: Uint8Array;
  /** The names of the indexes that it replaces. */
  readonly replaced: readonly string[];
}

/**
 * Caches a large mailbox's headers in one sealed file, so that the next session can search without opening every
 * message. Anything missing or damaged is read from the messages instead.
 *
 * `headers` is the session's header cache, keyed by `headerKey`. Loading the index adds to it.
 */
class HeaderIndex {
  readonly #headers: Map<string, MessageHeader>;
  readonly #open: OpenRow;
  /** The keys in the stored index, or null until it has been loaded. */
  #storedKeys: ReadonlySet<string> | null = null;

  constructor(headers: Map<string, MessageHeader>, open: OpenRow) {
    this.#headers = headers;
    this.#open = open;
  }

  async load(items: () => Promise<readonly ItemRow[]>): Promise<void> {
    if (this.#storedKeys !== null) return;
    this.#storedKeys = new Set();
    const [newest] = (await items()).filter(isIndex).sort((a, b) => b.atMs - a.atMs);
    if (!newest) return;
    try {
      const { octets, close } = await this.#open(newest);
      const text = Buffer.from(octets.slice(0, octets.sizeBytes)).toString('utf8');
      close();
      const entries = JSON.parse(text) as readonly (readonly [string, MessageHeader])[];
      for (const [key, header] of entries) this.#headers.set(key, header);
      this.#storedKeys = new Set(entries.map(([key]) => key));
    } catch (error) {
      const isGone = (error as NodeJS.ErrnoException).code === 'ENOENT';
      if (!isGone && !(error instanceof SealedFileError)) throw error;
    }
  }

  /** Returns a new index, or null if the stored one is good enough. An index that lists a deleted message is always replaced. */
  rebuild(items: readonly ItemRow[]): NewIndex | null {
    const storedKeys = this.#storedKeys ?? new Set();
    const entries = items.flatMap((row) => {
      const header = this.#headers.get(headerKey(row));
      return header ? [[headerKey(row), header] as const] : [];
    });
    const indexedCount = entries.filter(([key]) => storedKeys.has(key)).length;
    if (indexedCount === storedKeys.size && entries.length - indexedCount < INDEXED_MIN) return null;
    this.#storedKeys = new Set(entries.map(([key]) => key));
    const replaced = items.filter(isIndex).map(({ name }) => name);
    return { content: Buffer.from(JSON.stringify(entries)), replaced };
  }
}
