/**
 * The headers of a large mailbox in one file, sealed like a letter: a session writes it, the next one need not open each letter to
 * search them. It is only ever a copy: what is missing in it, or is damaged, is read from the letters.
 */
import type { MessageHeader } from '#domain/partners/webmail/message-header.ts';
import type { ItemRow } from '#node/partners/webmail/store/mailbox-rows.ts';
import { type OpenedFile, SealedFileError } from '#node/storage/spool/sealed-file.ts';

/** Fewer letters are read at once; so many new ones are worth another catalogue. */
export const INDEXED_MIN = 200;

const isIndex = ({ name }: ItemRow): boolean => name.startsWith('c.');
export const headerKey = ({ name, version }: ItemRow): string => `${name} ${version}`;

export interface NewIndex {
  readonly content: Uint8Array;
  /** Names of those that it replaces. */
  readonly replaced: readonly string[];
}

/** `headers` by `headerKey`: what the session knows; it is added to. */
export class HeaderIndex {
  readonly #headers: Map<string, MessageHeader>;
  readonly #open: (row: ItemRow) => Promise<OpenedFile<MessageHeader>>;
  /** What the one in the mailbox has; null: nobody has looked yet. */
  #kept: ReadonlySet<string> | null = null;

  constructor(
    headers: Map<string, MessageHeader>,
    open: (row: ItemRow) => Promise<OpenedFile<MessageHeader>>,
  ) {
    this.#headers = headers;
    this.#open = open;
  }

  async recall(items: () => Promise<readonly ItemRow[]>): Promise<void> {
    if (this.#kept !== null) return;
    this.#kept = new Set();
    const [newest] = (await items()).filter(isIndex).sort((a, b) => b.atMs - a.atMs);
    if (!newest) return;
    try {
      const { octets, close } = await this.#open(newest);
      const text = Buffer.from(octets.slice(0, octets.sizeBytes)).toString('utf8');
      close();
      const entries = JSON.parse(text) as readonly (readonly [string, MessageHeader])[];
      for (const [key, header] of entries) this.#headers.set(key, header);
      this.#kept = new Set(entries.map(([key]) => key));
    } catch (error) {
      const isGone = (error as NodeJS.ErrnoException).code === 'ENOENT';
      if (!isGone && !(error instanceof SealedFileError)) throw error;
    }
  }

  /** Null: the one that is there will do. One that names a deleted letter will not. */
  renewed(items: readonly ItemRow[]): NewIndex | null {
    const kept = this.#kept ?? new Set();
    const entries = items.flatMap((row) => {
      const header = this.#headers.get(headerKey(row));
      return header ? [[headerKey(row), header] as const] : [];
    });
    const known = entries.filter(([key]) => kept.has(key)).length;
    if (known === kept.size && entries.length - known < INDEXED_MIN) return null;
    this.#kept = new Set(entries.map(([key]) => key));
    const replaced = items.filter(isIndex).map(({ name }) => name);
    return { content: Buffer.from(JSON.stringify(entries)), replaced };
  }
}
