/**
 * Caches a large mailbox's headers in one sealed file, so that the next session can search without opening every
 * message. Anything missing or damaged is read from the messages instead.
 */
import type { MessageHeader } from '#domain/partners/webmail/message-header.ts';
import type { ItemRow } from '#node/partners/webmail/store/mailbox-rows.ts';
import { type OpenedFile, SealedFileError } from '#node/storage/spool/sealed-file.ts';

/** Fewer messages than this are read directly, and this many new ones justify a new index. */
export const INDEXED_MIN = 200;

const isIndex = ({ name }: ItemRow): boolean => name.startsWith('c.');
export const headerKey = ({ name, version }: ItemRow): string => `${name} ${version}`;

export interface NewIndex {
  readonly content: Uint8Array;
  /** The names of the indexes that it replaces. */
  readonly replaced: readonly string[];
}

/** `headers` is the session's header cache, keyed by `headerKey`. Loading the index adds to it. */
export class HeaderIndex {
  readonly #headers: Map<string, MessageHeader>;
  readonly #open: (row: ItemRow) => Promise<OpenedFile<MessageHeader>>;
  /** The keys in the stored index, or null until it has been loaded. */
  #storedKeys: ReadonlySet<string> | null = null;

  constructor(
    headers: Map<string, MessageHeader>,
    open: (row: ItemRow) => Promise<OpenedFile<MessageHeader>>,
  ) {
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
  renewed(items: readonly ItemRow[]): NewIndex | null {
    const storedKeys = this.#storedKeys ?? new Set();
    const entries = items.flatMap((row) => {
      const header = this.#headers.get(headerKey(row));
      return header ? [[headerKey(row), header] as const] : [];
    });
    const known = entries.filter(([key]) => storedKeys.has(key)).length;
    if (known === storedKeys.size && entries.length - known < INDEXED_MIN) return null;
    this.#storedKeys = new Set(entries.map(([key]) => key));
    const replaced = items.filter(isIndex).map(({ name }) => name);
    return { content: Buffer.from(JSON.stringify(entries)), replaced };
  }
}
