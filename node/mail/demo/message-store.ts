/** Keeps the most recent messages that left the gateway in demo mode, in memory only. The oldest are evicted first. */
import { randomUUID } from 'node:crypto';
import { type MessageSummary, summarise } from './summarise.ts';

const MESSAGES_MAX = 200; // Enough to browse; this is not an archive.
const BYTES_MAX = 256 * 1024 * 1024; // Room for a few messages of the maximum size.

export interface StoredMessage extends MessageSummary {
  readonly id: string;
  readonly atMs: number;
  /** MAIL FROM; null for the null reverse-path. */
  readonly sender: string | null;
  readonly recipients: readonly string[];
  readonly sizeBytes: number;
}

export interface MessageStore {
  add(message: { atMs: number; sender: string | null; recipients: readonly string[]; raw: Buffer }): void;
  /** Newest first. */
  list(): readonly StoredMessage[];
  raw(id: string): Buffer | null;
  clear(): void;
}

export function createMessageStore(): MessageStore {
  const messages: (StoredMessage & { readonly raw: Buffer })[] = [];
  let totalBytes = 0;

  function dropOldest(): void {
    totalBytes -= messages.shift()?.sizeBytes ?? 0;
  }

  return {
    add({ raw, ...envelope }) {
      messages.push({ id: randomUUID(), ...envelope, ...summarise(raw), sizeBytes: raw.length, raw });
      totalBytes += raw.length;
      while (messages.length > MESSAGES_MAX || (totalBytes > BYTES_MAX && messages.length > 1)) dropOldest();
    },
    list: () => messages.map(({ raw: _raw, ...message }) => message).reverse(),
    raw: (id) => messages.find((message) => message.id === id)?.raw ?? null,
    clear() {
      while (messages.length > 0) dropOldest();
    },
  };
}
