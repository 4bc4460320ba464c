/**
 * The keys and initial passwords of webmail accounts, in the `keys` process. An account's private key is locked here with
 * a new password, and derives the keys for one-time codes.
 */

import { createHmac, randomBytes, randomInt } from 'node:crypto';
import { z } from 'zod';
import { addressKey } from '#domain/formats/address/address.ts';
import { parseCanonicalJson } from '#domain/kernel/canonical-json.ts';
import {
  generatePassword,
  type PasswordForm,
  randomBytesNeeded,
} from '#domain/partners/pdf/password-form.ts';
import { isShortPassword, SHORT_PASSWORD_DIGITS } from '#domain/partners/webmail/short-password.ts';
import { PASSWORD_RESET, withoutSuffix } from '#domain/partners/webmail/webmail-account.ts';
import { fromRecordedSecret, type RecordedSecret } from '#domain/pki/keys/sealed-secret.ts';
import type { SignInMethod } from '#domain/policy/sign-in-methods.ts';
import { encryptWithPassword } from '#node/formats/crypto/password-lock.ts';
import { deriveSignInKeys } from '#node/formats/crypto/sign-in-keys.ts';
import { KeysError } from '#node/pki/keys/keys-error.ts';
import type {
  CreatedWebmailAccount,
  KeysPort,
  ResetWebmailPassword,
  SecretEventRef,
} from '#node/pki/keys/port.ts';
import type { CodeKeys } from '#node/pki/keys/restricted-ports.ts';
import { concurrencyLimit } from '#node/platform/runtime/concurrency-limit.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import { exportRawPublicKey, importBoxPrivateKey, newBoxKey } from '#node/storage/spool/sealed-box.ts';
import { recordedSecretSchema, type SecretForm } from './sealed-secret.ts';
import type { VaultKeys } from './vault-keys.ts';

const NAME_BYTES = 16;
const REVEAL_WINDOW_MS = 120_000; // An operator views a password right after resetting it.
const CONCURRENT_LOCKS_MAX = 2; // Locking a key takes 64 MiB, and two use half of the threads that signatures also need.

const recordedSecrets = z.object({ password: recordedSecretSchema, key: recordedSecretSchema.optional() });

type NewPassword = {
  form: PasswordForm;
  bits: number;
  isShort?: boolean | undefined;
  eventRef: SecretEventRef;
};

export class WebmailKeys {
  readonly #ledger: Pick<LedgerPort, 'readStream'>;
  readonly #vaultKeys: VaultKeys;
  readonly #limit = concurrencyLimit(CONCURRENT_LOCKS_MAX);

  constructor(ledger: Pick<LedgerPort, 'readStream'>, vaultKeys: VaultKeys) {
    this.#ledger = ledger;
    this.#vaultKeys = vaultKeys;
  }

  /** The key from which webmail servers derive account names. Its holder can test whether an address has an account. */
  getNameKey(): Promise<Buffer> {
    return this.#vaultKeys.getOrCreateSecret('webmail-names', () => randomBytes(32));
  }

  async createAccount(request: NewPassword & { address: string }): Promise<CreatedWebmailAccount> {
    const { address, eventRef } = request;
    const { privateKey, publicKey } = newBoxKey();
    const nameKey = await this.getNameKey();
    const name = accountName(nameKey, address);
    nameKey.fill(0);
    const subject = `partner/${addressKey(address)}`;
    const key = await this.#vaultKeys.seal(subject, eventRef, 'pkcs8', privateKey);
    return { name, publicKey, key, ...(await this.#issuePassword(subject, request, privateKey)) };
  }

  /** `createdVersion` is the version of the event that carries the account's key. */
  async reset(request: Parameters<KeysPort['resetWebmailPassword']>[0]): Promise<ResetWebmailPassword> {
    const { stream, createdVersion, sameAs } = request;
    // Otherwise, whoever knows one account's password could have any other key locked with it.
    if (sameAs && withoutSuffix(sameAs.stream) !== withoutSuffix(stream))
      throw new KeysError('malformed', 'the accounts belong to different addresses');
    const password = sameAs && (await this.getPassword(sameAs.stream, sameAs.version));
    const { sealed, secret } = await this.#open(stream, createdVersion, 'key', 'pkcs8');
    // A password that was made short for one account must not lock the key of another.
    const isShort = password === undefined ? request.isShort : isShortPassword(password);
    return this.#issuePassword(sealed.subject, { ...request, isShort }, secret, password);
  }

  async getPrivateKey(stream: string, createdVersion: number, method: SignInMethod): Promise<Buffer> {
    const { secret } = await this.#open(stream, createdVersion, 'key', 'pkcs8');
    const keys = deriveSignInKeys('password', secret);
    for (const [other, key] of keys) if (other !== method) key.fill(0);
    return keys.get(method) as Buffer; // The password's key derives all others.
  }

  async getCodeKeys(stream: string, createdVersion: number): Promise<CodeKeys> {
    const keys = deriveSignInKeys('sms', await this.getPrivateKey(stream, createdVersion, 'sms'));
    const publicKeys = [...keys].map(([method, key]) => [
      method,
      exportRawPublicKey(importBoxPrivateKey(key)),
    ]);
    for (const key of keys.values()) key.fill(0);
    return Object.fromEntries(publicKeys);
  }

  /** The password in event `version`. */
  async getPassword(stream: string, version: number): Promise<string> {
    const { secret } = await this.#open(stream, version, 'password', 'password');
    const password = secret.toString('utf8');
    secret.fill(0);
    return password;
  }

  /** Returns the password to an operator. Requires that the reset event was just recorded, with a reason. */
  async reveal(stream: string, version: number): Promise<string> {
    const event = (await this.#ledger.readStream(stream)).find((item) => item.version === version);
    const isRecent = event && Math.abs(Date.now() - event.atMs) <= REVEAL_WINDOW_MS;
    if (!isRecent || event.kind !== PASSWORD_RESET || event.reason === '')
      throw new KeysError('malformed', 'no reason was recorded for this request');
    return this.getPassword(stream, version);
  }

  /** Generates and seals a new password, and locks the private key with it unless it is short. Zeroes `privateKey`. */
  async #issuePassword(
    subject: string,
    request: NewPassword,
    privateKey: Buffer,
    password = newPassword(request),
  ): Promise<ResetWebmailPassword> {
    const { isShort, eventRef } = request;
    const lock = isShort ? null : await this.#limit(() => encryptWithPassword(password, privateKey, true));
    privateKey.fill(0);
    return {
      lock,
      password: await this.#vaultKeys.seal(subject, eventRef, 'password', Buffer.from(password, 'utf8')),
    };
  }

  async #open(
    stream: string,
    version: number,
    field: 'key' | 'password',
    expectedForm: SecretForm,
  ): Promise<{ sealed: RecordedSecret; secret: Buffer }> {
    const event = (await this.#ledger.readStream(stream)).find((item) => item.version === version);
    const payload = event && recordedSecrets.safeParse(parseCanonicalJson(event.payload));
    const sealed = payload?.data?.[field];
    if (!event || !sealed)
      throw new KeysError('no-such-key', `event ${version} of ${stream} has no ${field}`);
    const eventRef = { stream, version, kind: event.kind };
    const { form, secret } = await this.#vaultKeys.open(fromRecordedSecret(sealed), eventRef);
    if (form !== expectedForm) throw new KeysError('wrong-key-type', `not a ${field}`);
    return { sealed, secret };
  }
}

function newPassword({ form, bits, isShort }: NewPassword): string {
  if (!isShort) return generatePassword(form, randomBytes(randomBytesNeeded(form, bits)));
  return String(randomInt(10 ** SHORT_PASSWORD_DIGITS)).padStart(SHORT_PASSWORD_DIGITS, '0');
}

/** An account's name on the webmail servers, which does not reveal the address. */
function accountName(nameKey: Uint8Array, address: string): string {
  const digest = createHmac('sha256', nameKey).update(addressKey(address)).digest('hex');
  return digest.slice(0, 2 * NAME_BYTES);
}
