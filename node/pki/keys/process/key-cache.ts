/**
 * A cache of decrypted private keys, each read from the sealed secret in its stream's first event.
 *
 * Keys are loaded on first use, so start-up time does not depend on their number. A key is cached for at most
 * CACHE_MS_MAX, which bounds how long an erased subject's keys stay in a running process.
 */

import { createPrivateKey, type KeyObject } from 'node:crypto';
import { LRUCache } from 'lru-cache';
import type { PrivateKey } from 'openpgp';
import { z } from 'zod';
import { parseCanonicalJson } from '#domain/kernel/canonical-json.ts';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import { keyStream } from '#domain/pki/keys/key-record.ts';
import { fromRecordedSecret, type SealedSecret } from '#domain/pki/keys/sealed-secret.ts';
import { KeysError } from '#node/pki/keys/keys-error.ts';
import type { SecretEventRef } from '#node/pki/keys/port.ts';
import { ModuleUnavailableError } from '#node/platform/runtime/lazy.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import { createHsmKeyRef, type HsmKeyRef, type HsmLocation, type HsmOpenPgpRef } from './hsm-keys.ts';
import { readOpenPgpSecret } from './lazy-openpgp.ts';
import { recordedSecretSchema, type SecretForm } from './sealed-secret.ts';
import type { VaultKeys } from './vault-keys.ts';

const CACHED_KEYS_MAX = 5_000; // About 10 KB each in OpenSSL: 50 MB at most.
const CACHE_MS_MAX = 10 * MINUTE_MS;
const HSM_KEY_CACHE_MS = 5_000; // Short, because another gateway may soon be able to reach the key too.
/** The event that carries a key's secret is the first of its stream. */
const SECRET_VERSION = 1;

type KeyForm = Exclude<SecretForm, 'password'>;

export type SoftwareKey =
  | { readonly form: 'pkcs8'; readonly key: KeyObject }
  | { readonly form: 'openpgp'; readonly key: PrivateKey };

export type LoadedKey = SoftwareKey | HsmKeyRef | HsmOpenPgpRef;

const recordedKey = z.object({ keyId: z.string(), secret: recordedSecretSchema });

const recordedPublicKey = z.object({ publicKey: z.base64url() });
const recordedUsage = z.object({ usage: z.string() });
const recordedParts = z.object({ hsmParts: z.record(z.string(), z.string()).optional() });
const recordedHsmUris = recordedParts.extend({ resident: z.record(z.string(), z.string()).default({}) });
const recordedGateway = z.object({ gateway: z.string() });
const recordedHandle = recordedGateway.extend({ uri: z.string(), ...recordedParts.shape });

export class KeyCache {
  readonly #ledger: Pick<LedgerPort, 'readStream'>;
  readonly #vaultKeys: VaultKeys;
  readonly #now: () => number;
  /** Keys that are no longer in the log, usable until `untilMs`. */
  readonly #temporary = new Map<string, { readonly key: LoadedKey; readonly untilMs: number }>();
  /** HSM keys that were just generated. The log takes precedence once it has them. */
  readonly #unrecorded = new Map<string, HsmKeyRef>();
  readonly #decrypted = new LRUCache<string, { key: Promise<LoadedKey>; untilMs: number }>({
    max: CACHED_KEYS_MAX,
  });

  constructor(ledger: Pick<LedgerPort, 'readStream'>, vaultKeys: VaultKeys, now = () => performance.now()) {
    this.#ledger = ledger;
    this.#vaultKeys = vaultKeys;
    this.#now = now;
  }

  /**
   * Rejects with `no-such-key` if no event carries the key or its subject was erased, and with `malformed` if it cannot
   * be decrypted.
   */
  async get(keyId: string): Promise<LoadedKey> {
    const temporary = this.#temporary.get(keyId);
    if (temporary && this.#now() < temporary.untilMs) return temporary.key;
    this.#temporary.delete(keyId);
    const cached = this.#decrypted.get(keyId);
    if (cached && this.#now() < cached.untilMs) return cached.key;
    const entry = this.#cache(keyId, this.#openFromLog(keyId));
    const key = await entry.key;
    if ('uriByGateway' in key) entry.untilMs = this.#now() + HSM_KEY_CACHE_MS;
    return key;
  }

  /**
   * Seals a new secret for the event at `eventRef` and caches the key, so that it is usable before that event is recorded.
   * Zeroes `secret`.
   */
  async seal(
    form: KeyForm,
    secret: Uint8Array,
    subject: string,
    eventRef: SecretEventRef,
  ): Promise<SealedSecret> {
    const keyId = keyIdFromEventRef(eventRef);
    try {
      await this.assertUnused(keyId);
      const key = await parsePrivateKey(form, Buffer.from(secret));
      const sealed = await this.#vaultKeys.seal(subject, eventRef, form, secret);
      this.#cache(keyId, Promise.resolve(key));
      return sealed;
    } finally {
      secret.fill(0);
    }
  }

  /** Rejects with `malformed` if the key is already in the log. */
  async assertUnused(keyId: string): Promise<void> {
    const recorded = await this.#ledger.readStream(keyStream(keyId));
    if (recorded.length > 0) throw new KeysError('malformed', `key ${keyId} already exists`);
  }

  /** Makes a newly generated HSM key usable before its event is recorded. */
  cacheHsmKey(key: HsmKeyRef): void {
    this.#unrecorded.set(key.keyId, key);
    setTimeout(() => this.#unrecorded.delete(key.keyId), CACHE_MS_MAX).unref();
  }

  /** Rejects with `no-such-key` for a non-HSM key. */
  async findLocation(keyId: string): Promise<HsmLocation> {
    const location = await this.#readLocation(keyId);
    if (!location) throw new KeysError('no-such-key', `key ${keyId} is not stored in an HSM`);
    return location;
  }

  /** An HSM key as the log has it now, or null for a software key. Evicts a software copy that predates its move. */
  async findHsmKey(keyId: string): Promise<HsmKeyRef | HsmOpenPgpRef | null> {
    const key = await this.#readHsmKey(keyId);
    if (key) this.#decrypted.delete(keyId);
    return key;
  }

  /** The key from its sealed secret, even if it has been moved into an HSM. */
  async openSealedCopy(keyId: string): Promise<{ key: SoftwareKey; decrypts: boolean }> {
    const key = await this.#openSecret(keyId);
    const [first] = await this.#ledger.readStream(keyStream(keyId));
    const { usage } = recordedUsage.parse(parseCanonicalJson(first!.payload));
    return { key, decrypts: usage === 'encrypt' || usage === 'both' };
  }

  cacheTemporarily(keyId: string, key: KeyObject, durationMs: number): void {
    this.#temporary.set(keyId, { key: { form: 'pkcs8', key }, untilMs: this.#now() + durationMs });
    setTimeout(() => this.#temporary.delete(keyId), durationMs).unref();
  }

  evict(keyId: string): void {
    this.#decrypted.delete(keyId);
    this.#temporary.delete(keyId);
  }

  /** The recorded SubjectPublicKeyInfo or OpenPGP public key. Rejects with `no-such-key` if no event carries it. */
  async readPublicKey(keyId: string): Promise<Buffer> {
    const [first] = await this.#ledger.readStream(keyStream(keyId));
    const recorded = first && recordedPublicKey.safeParse(parseCanonicalJson(first.payload));
    if (!recorded?.success) throw new KeysError('no-such-key', `no key ${keyId}`);
    return Buffer.from(recorded.data.publicKey, 'base64url');
  }

  #cache(keyId: string, key: Promise<LoadedKey>): { key: Promise<LoadedKey>; untilMs: number } {
    const entry = { key, untilMs: this.#now() + CACHE_MS_MAX };
    this.#decrypted.set(keyId, entry);
    key.catch(() => {
      if (this.#decrypted.get(keyId) === entry) this.#decrypted.delete(keyId);
    });
    return entry;
  }

  /** Null for a key that is sealed in the log. An HSM key that no gateway can currently reach has no URIs. */
  async #readLocation(keyId: string): Promise<HsmLocation | null> {
    const [first, ...later] = await this.#ledger.readStream(keyStream(keyId));
    const created = first && recordedHsmUris.safeParse(parseCanonicalJson(first.payload));
    const uriByGateway = { ...(created?.success && created.data.resident) };
    let parts = created?.data?.hsmParts;
    let isInHsm = Object.keys(uriByGateway).length > 0;
    for (const { kind, payload } of later) {
      if (kind === 'KeyErased') throw new KeysError('no-such-key', `key ${keyId} was erased`);
      if (kind === 'KeyHandleAdded' || kind === 'KeyMovedToHsm') {
        const { gateway, uri, hsmParts } = recordedHandle.parse(parseCanonicalJson(payload));
        uriByGateway[gateway] = uri;
        parts ??= hsmParts;
        isInHsm = true;
      } else if (kind === 'KeyHandleWithdrawn')
        delete uriByGateway[recordedGateway.parse(parseCanonicalJson(payload)).gateway];
    }
    return isInHsm ? { uriByGateway, parts } : null;
  }

  async #readHsmKey(keyId: string): Promise<HsmKeyRef | HsmOpenPgpRef | null> {
    const location = await this.#readLocation(keyId);
    if (!location) return null;
    const { uriByGateway, parts } = location;
    const publicKey = await this.readPublicKey(keyId);
    return parts
      ? { form: 'hsm-openpgp', keyId, publicKey, uriByGateway, parts }
      : createHsmKeyRef(keyId, publicKey, uriByGateway);
  }

  async #openFromLog(keyId: string): Promise<LoadedKey> {
    return (await this.#readHsmKey(keyId)) ?? this.#unrecorded.get(keyId) ?? this.#openSecret(keyId);
  }

  async #openSecret(keyId: string): Promise<SoftwareKey> {
    const stream = keyStream(keyId);
    const [first] = await this.#ledger.readStream(stream);
    if (!first) throw new KeysError('no-such-key', `no key ${keyId}`);
    const payload = recordedKey.safeParse(parseCanonicalJson(first.payload));
    if (!payload.success || payload.data.keyId !== keyId || first.version !== SECRET_VERSION) {
      throw new KeysError('malformed', `the first event of ${stream} carries no secret of this key`);
    }
    const eventRef = { stream, version: first.version, kind: first.kind };
    const decrypted = await this.#vaultKeys.open(fromRecordedSecret(payload.data.secret), eventRef);
    return parsePrivateKey(decrypted.form, decrypted.secret);
  }
}

/** The id of the key that this event creates. */
export function keyIdFromEventRef(eventRef: SecretEventRef): string {
  const keyId = eventRef.stream.slice(keyStream('').length);
  if (eventRef.stream !== keyStream(keyId) || keyId === '' || eventRef.version !== SECRET_VERSION) {
    throw new KeysError('malformed', 'a secret must be stored in the first event of a key stream');
  }
  return keyId;
}

/** Zeroes `secret`. */
async function parsePrivateKey(form: SecretForm, secret: Buffer): Promise<SoftwareKey> {
  try {
    if (form === 'password') throw new Error('a password');
    if (form === 'openpgp') return { form, key: await readOpenPgpSecret(Uint8Array.from(secret)) };
    return { form, key: createPrivateKey({ key: secret, format: 'der', type: 'pkcs8' }) };
  } catch (error) {
    if (error instanceof ModuleUnavailableError) throw error;
    throw new KeysError('malformed', `not a private key: ${(error as Error).message}`);
  } finally {
    secret.fill(0);
  }
}
