/**
 * Passwords of PDF mails inside the `keys` process: made at random, sealed for their event, opened from the log.
 *
 * No plaintext is kept: each use reads the event and opens the secret in its place.
 */

import { createHash, createHmac, randomBytes, timingSafeEqual } from 'node:crypto';
import { LRUCache } from 'lru-cache';
import { z } from 'zod';
import type { StoredEvent } from '#consensus/event-log.ts';
import { parseCanonicalJson } from '#domain/kernel/canonical-json.ts';
import {
  comparable,
  generatePassword,
  type PasswordForm,
  randomBytesNeeded,
} from '#domain/partners/pdf/password-form.ts';
import { PDF_PASSWORD_EVENT } from '#domain/partners/pdf/pdf-pair.ts';
import { secretOfRecord } from '#domain/pki/keys/sealed-secret.ts';
import { lockWithPassword } from '#node/formats/crypto/password-lock.ts';
import { KeysError } from '#node/pki/keys/keys-error.ts';
import type { SealedSecret, SecretPlace } from '#node/pki/keys/port.ts';
import type { PdfMailbox } from '#node/pki/keys/restricted-ports.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import { boxPrivateKey, rawPublicKey } from '#node/storage/spool/sealed-box.ts';
import { recordedSecretSchema } from './sealed-secret.ts';
import type { VaultKeys } from './vault-keys.ts';
import type { WebmailKeys } from './webmail-keys.ts';

/** An operator looks at once; an old record is no leave to look again. */
const SHOWN_WITHIN_MS = 120_000;

const recordedPassword = z.object({ origin: z.string(), secret: recordedSecretSchema });
const recordedShowing = z.object({ password: z.number().int().positive() });

interface OpenedPassword {
  readonly password: string;
  /** By the gateway, not by a person. */
  readonly made: boolean;
  /** Whose data key it is sealed with. */
  readonly subject: string;
}

export class PdfPasswords {
  readonly #ledger: Pick<LedgerPort, 'readStream'>;
  readonly #vaultKeys: VaultKeys;
  readonly #nowMs: () => number;

  constructor(
    ledger: Pick<LedgerPort, 'readStream'>,
    vaultKeys: VaultKeys,
    nowMs: () => number = () => Date.now(),
  ) {
    this.#ledger = ledger;
    this.#vaultKeys = vaultKeys;
    this.#nowMs = nowMs;
  }

  /** A new one of at least so many random bits, sealed; nobody has seen it. */
  make(form: PasswordForm, bits: number, subject: string, place: SecretPlace): Promise<SealedSecret> {
    return this.seal(generatePassword(form, randomBytes(randomBytesNeeded(form, bits))), subject, place);
  }

  async seal(password: string, subject: string, place: SecretPlace): Promise<SealedSecret> {
    return this.#vaultKeys.seal(subject, place, 'password', Buffer.from(password, 'utf8'));
  }

  /** `no-such-key` when no event carries it, or its subject was erased. */
  async open(stream: string, version: number): Promise<OpenedPassword> {
    const event = await this.#eventOf(stream, version, PDF_PASSWORD_EVENT);
    const payload = recordedPassword.safeParse(parseCanonicalJson(event.payload));
    if (!payload.success) throw new KeysError('malformed', `event ${version} of ${stream} has no password`);
    const sealed = secretOfRecord(payload.data.secret);
    const { form, secret } = await this.#vaultKeys.open(sealed, { stream, version, kind: event.kind });
    if (form !== 'password') throw new KeysError('wrong-key-type', 'not a password');
    const password = secret.toString('utf8');
    secret.fill(0);
    return { password, made: payload.data.origin === 'made', subject: sealed.subject };
  }

  /** Whether `given` is that password; what was made here is compared without case and separators. */
  async check(stream: string, version: number, given: string): Promise<boolean> {
    const { password, made: created } = await this.open(stream, version);
    return timingSafeEqual(digestOf(comparable(given, created)), digestOf(comparable(password, created)));
  }

  /** For an operator: `showing` is the version of the event that records who looks and why, just now. */
  async show(stream: string, showing: number): Promise<string> {
    const event = await this.#eventOf(stream, showing, 'PdfPasswordShown');
    if (Math.abs(this.#nowMs() - event.atMs) > SHOWN_WITHIN_MS || event.reason === '') {
      throw new KeysError('malformed', 'no reason was recorded for this request');
    }
    const { password } = recordedShowing.parse(parseCanonicalJson(event.payload));
    return (await this.open(stream, password)).password;
  }

  async #eventOf(stream: string, version: number, kind: string): Promise<StoredEvent> {
    const event = (await this.#ledger.readStream(stream)).find((e) => e.version === version);
    if (event?.kind !== kind)
      throw new KeysError('no-such-key', `event ${version} of ${stream} is not a ${kind}`);
    return event;
  }
}

const digestOf = (text: string): Buffer => createHash('sha256').update(text, 'utf8').digest();

// Mailboxes for letters that went out as PDF: one for each password of a pair, which opens it as it opens the PDFs.
//
// Their private keys are nowhere kept. Each is derived from the data key of the pair's partner, so every gateway makes the same one
// without a word to the others, and it is gone when the partner is erased.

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
    const { password, made: created, subject } = await this.#passwords.open(stream, version);
    const name = await pdfMailboxName(this.#webmail, stream, version);
    const dataKey = await this.#vaultKeys.existingDataKey(subject);
    const seed = createHmac('sha256', dataKey).update(`pdf mailbox 1\n${place}`).digest();
    const privateKey = Buffer.concat([PKCS8_PREFIX, seed]);
    try {
      return {
        name,
        publicKey: rawPublicKey(boxPrivateKey(privateKey)),
        lock: await lockWithPassword(password, privateKey, created),
      };
    } finally {
      for (const secret of [dataKey, seed, privateKey]) secret.fill(0);
    }
  }
}
