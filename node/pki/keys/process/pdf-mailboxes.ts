/**
 * Mailboxes for messages sent as PDF: one for each password of a pair, opened with the same password as the PDFs.
 *
 * Their private keys are never stored. Each is derived from the external user's data key, so every gateway derives the
 * same key without coordination, and it is gone once that user is erased.
 */
import { createHmac } from 'node:crypto';
import { LRUCache } from 'lru-cache';
import { encryptWithPassword } from '#node/formats/crypto/password-lock.ts';
import type { PdfMailbox } from '#node/pki/keys/restricted-ports.ts';
import { exportRawPublicKey, importBoxPrivateKey } from '#node/storage/spool/sealed-box.ts';
import type { PdfPasswords } from './pdf-passwords.ts';
import type { VaultKeys } from './vault-keys.ts';
import type { WebmailKeys } from './webmail-keys.ts';

const PKCS8_PREFIX = Buffer.from('302e020100300506032b656e04220420', 'hex'); // RFC 8410 §7: X25519
const NAME_DIGITS = 32; // The same length as an account's name.
const CACHE_MAX = 1000; // Locking a key takes a third of a second.

export async function pdfMailboxName(
  webmail: Pick<WebmailKeys, 'getNameKey'>,
  stream: string,
  version: number,
): Promise<string> {
  const nameKey = await webmail.getNameKey();
  const name = createHmac('sha256', nameKey).update(`${stream}#${version}`).digest('hex');
  nameKey.fill(0);
  return name.slice(0, NAME_DIGITS);
}

export class PdfMailboxes {
  readonly #passwords: Pick<PdfPasswords, 'open'>;
  readonly #vaultKeys: Pick<VaultKeys, 'getDataKey'>;
  readonly #webmail: Pick<WebmailKeys, 'getNameKey'>;
  /** Keyed by stream and version. Contains nothing secret. */
  readonly #cache = new LRUCache<string, PdfMailbox>({ max: CACHE_MAX });

  constructor(
    passwords: Pick<PdfPasswords, 'open'>,
    vaultKeys: Pick<VaultKeys, 'getDataKey'>,
    webmail: Pick<WebmailKeys, 'getNameKey'>,
  ) {
    this.#passwords = passwords;
    this.#vaultKeys = vaultKeys;
    this.#webmail = webmail;
  }

  /** The mailbox for the password in event `version` of the pair's stream. Rejects like `PdfPasswords.open`. */
  async getMailbox(stream: string, version: number): Promise<PdfMailbox> {
    const passwordId = `${stream}#${version}`;
    const found = this.#cache.get(passwordId) ?? (await this.#createMailbox(stream, version, passwordId));
    this.#cache.set(passwordId, found);
    return found;
  }

  async #createMailbox(stream: string, version: number, passwordId: string): Promise<PdfMailbox> {
    const { password, isGenerated, subject } = await this.#passwords.open(stream, version);
    const name = await pdfMailboxName(this.#webmail, stream, version);
    const dataKey = await this.#vaultKeys.getDataKey(subject);
    const seed = createHmac('sha256', dataKey).update(`pdf mailbox 1\n${passwordId}`).digest();
    const privateKey = Buffer.concat([PKCS8_PREFIX, seed]);
    try {
      return {
        name,
        publicKey: exportRawPublicKey(importBoxPrivateKey(privateKey)),
        lock: await encryptWithPassword(password, privateKey, isGenerated),
      };
    } finally {
      for (const secret of [dataKey, seed, privateKey]) secret.fill(0);
    }
  }
}
