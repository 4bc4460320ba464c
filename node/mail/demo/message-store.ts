/** Keeps the most recent messages that left the gateway in demo mode, in memory only. The oldest are evicted first. */
import { randomUUID } from 'node:crypto';
import { firstValue } from '#domain/formats/mime/header.ts';
import { octetsOf } from '#domain/formats/mime/octets.ts';
import { type MimeEntity, parseMime } from '#domain/formats/mime/tree.ts';
import { protectionOf } from '#domain/mail/protection-kind.ts';

const MESSAGES_MAX = 200; // Enough to browse; this is not an archive.
const BYTES_MAX = 256 * 1024 * 1024; // Room for a few messages of the maximum size.

export interface StoredMessage {
  readonly id: string;
  readonly atMs: number;
  /** MAIL FROM; null for the null reverse-path. */
  readonly sender: string | null;
  readonly recipients: readonly string[];
  /** Unfolded, but encoded words are not decoded. Empty if absent. */
  readonly subject: string;
  /** The protection visible without keys. `opened`: it arrived encrypted and was decrypted for one of our users. */
  readonly protection:
    | 'smime-encrypted'
    | 'smime-signed'
    | 'openpgp-encrypted'
    | 'openpgp-signed'
    | 'opened'
    | 'clear';
  readonly sizeBytes: number;
}

export interface MessageStore {
  add(mail: { atMs: number; sender: string | null; recipients: readonly string[]; raw: Buffer }): void;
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
    list: () => messages.map(({ raw: _raw, ...mail }) => mail).reverse(),
    raw: (id) => messages.find((mail) => mail.id === id)?.raw ?? null,
    clear() {
      while (messages.length > 0) dropOldest();
    },
  };
}

/** Runs once, on arrival, because the admin UI polls the list. */
function summarise(raw: Buffer): Pick<StoredMessage, 'subject' | 'protection'> {
  const parsed = parseMime(octetsOf(raw));
  if (parsed.kind === 'failed') return { subject: '', protection: 'clear' };
  const entity = parsed.mail;
  const subject = firstValue(entity.header, 'subject')?.trim() ?? '';
  return { subject, protection: visibleProtection(raw, entity) };
}

function visibleProtection(raw: Buffer, entity: MimeEntity): StoredMessage['protection'] {
  const found = protectionOf(octetsOf(raw), entity);
  if (found?.kind === 'encrypted') return `${found.technology}-encrypted`;
  const status = firstValue(entity.header, 'x-sealgate-status') ?? '';
  if (/;\s*encryption=opened/.test(status)) return 'opened';
  return found?.kind === 'signed' ? `${found.technology}-signed` : 'clear';
}
