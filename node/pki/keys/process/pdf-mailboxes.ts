/**
 * Mailboxes for letters that went out as PDF: one for each password of a pair, which opens it as it opens the PDFs.
 *
 * Their private keys are nowhere kept. Each is derived from the data key of the pair's partner, so every gateway makes the same one
 * without a word to the others, and it is gone when the partner is erased.
 */

import { createHmac } from 'node:crypto';
import { LRUCache } from 'lru-cache';
import { lockWithPassword } from '#node/formats/crypto/password-lock.ts';
import type { PdfMailbox } from '#node/pki/keys/pdf-port.ts';
import { boxPrivateKey, rawPublicKey } from '#node/storage/spool/sealed-box.ts';
import type { PdfPasswords } from './pdf-passwords.ts';
import type { VaultKeys } from './vault-keys.ts';
import type { WebmailKeys } from './webmail-keys.ts';

const PKCS8_PREFIX = Buffer.from('302e020100300506032b656e04220420', 'hex'); // RFC 8410 §7: X25519
const NAME_DIGITS = 32; // As that of an account.
const KNOWN_MAX = 1000; // A lock takes a third of a second.

export async function pdfMailboxName(
  webmail: Pick<WebmailKeys, 'nameKey'>,
  stream: string,
  version: number,
): Promise<string> {
  const nameKey = await webmail.nameKey();
  const name = createHmac('sha256', nameKey).update(`${stream}#${version}`).digest('hex');
  nameKey.fill(0);
  return name.slice(0, NAME_DIGITS);
}

export class PdfMailboxes {
  readonly #passwords: Pick<PdfPasswords, 'open'>;
  readonly #vaultKeys: Pick<VaultKeys, 'existingDataKey'>;
  readonly #webmail: Pick<WebmailKeys, 'nameKey'>;
  /** By stream and version; nothing in it is secret. */
  readonly #known = new LRUCache<string, PdfMailbox>({ max: KNOWN_MAX });

  constructor(
    passwords: Pick<PdfPasswords, 'open'>,
    vaultKeys: Pick<VaultKeys, 'existingDataKey'>,
    webmail: Pick<WebmailKeys, 'nameKey'>,
  ) {
    this.#passwords = passwords;
    this.#vaultKeys = vaultKeys;
    this.#webmail = webmail;
  }

  /** Of the password that the event `version` of the pair's stream carries; errors as for the password. */
  async mailbox(stream: string, version: number): Promise<PdfMailbox> {
    const place = `${stream}#${version}`;
    const found = this.#known.get(place) ?? (await this.#make(stream, version, place));
    this.#known.set(place, found);
    return found;
  }

  async #make(stream: string, version: number, place: string): Promise<PdfMailbox> {
    const { password, made, subject } = await this.#passwords.open(stream, version);
    const name = await pdfMailboxName(this.#webmail, stream, version);
    const dataKey = await this.#vaultKeys.existingDataKey(subject);
    const seed = createHmac('sha256', dataKey).update(`pdf mailbox 1\n${place}`).digest();
    const privateKey = Buffer.concat([PKCS8_PREFIX, seed]);
    try {
      return {
        name,
        publicKey: rawPublicKey(boxPrivateKey(privateKey)),
        lock: await lockWithPassword(password, privateKey, made),
      };
    } finally {
      for (const secret of [dataKey, seed, privateKey]) secret.fill(0);
    }
  }
}
