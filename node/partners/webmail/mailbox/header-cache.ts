/**
 * A session's cache of message headers. Those of a large mailbox are also stored in one sealed file, the index, so that the next
 * session can search without opening every message. Anything missing or damaged there is read from the messages instead.
 */

import type { MessageHeader } from '#domain/partners/webmail/message-header.ts';
import type { ItemRow } from '#node/partners/webmail/store/mailbox-rows.ts';
import { type OpenedFile, SealedFileError } from '#node/storage/spool/sealed-file.ts';

/** Fewer messages than this are read directly, and this many new ones justify a new index. */
export const INDEXED_MIN = 200;

const isIndex = ({ name }: ItemRow): boolean => name.startsWith('c.');
const headerKey = ({ name, version }: ItemRow): string => `${name} ${version}`;

type OpenRow = (row: ItemRow) => Promise<OpenedFile<MessageHeader>>;

export interface NewIndex {
  readonly content: Uint8Array;
  /** The names of the indexes that it replaces. */
  readonly replaced: readonly string[];
}

export class HeaderCache {
  readonly #open: OpenRow;
  /** Keyed by name and version, since a header never changes. */
  readonly #headers = new Map<string, MessageHeader>();
  /** The keys in the stored index, or null until it has been loaded. */
  #storedKeys: ReadonlySet<string> | null = null;

  constructor(open: OpenRow) {
    this.#open = open;
  }

  get size(): number {
    return this.#headers.size;
  }

  /** Returns null if the message has been deleted. */
  async get(row: ItemRow): Promise<MessageHeader | null> {
    const key = headerKey(row);
    const cached = this.#headers.get(key);
    if (cached) return cached;
    const header = await readHeader(row, this.#open);
    if (header) this.#headers.set(key, header);
    return header;
  }

  async loadIndex(listItems: () => Promise<readonly ItemRow[]>): Promise<void> {
    if (this.#storedKeys !== null) return;
    this.#storedKeys = new Set();
    const [newest] = (await listItems()).filter(isIndex).sort((a, b) => b.atMs - a.atMs);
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
  rebuildIndex(items: readonly ItemRow[]): NewIndex | null {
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
