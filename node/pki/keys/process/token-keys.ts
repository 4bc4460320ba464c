/**
 * Cluster keys stored in an HSM, which wraps and unwraps with them so that no process ever holds them.
 *
 * Layout of a wrapped value: version (2) | key id (16) | the token's output. Unwrapped values are cached for
 * CACHE_MS_MAX so that messages rarely wait for the token. Erasure is unaffected, because callers always read the vault
 * first. While the token is unreachable, operations reject with `unavailable` and callers wait.
 */

import { randomBytes } from 'node:crypto';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import type { HsmPort } from '#node/pki/hsm/port.ts';
import { KeysError } from '#node/pki/keys/keys-error.ts';
import { errorSubcode } from '#node/platform/ipc/error-subcode.ts';
import type { WrappingKey } from './wrapping.ts';

const VERSION = 2;
export const TOKEN_KEY_ID_BYTES = 16;
const CACHE_MS_MAX = 10 * MINUTE_MS;
const CACHE_ENTRIES_MAX = 5_000;

export type TokenPort = Pick<
  HsmPort,
  | 'wrappingKey'
  | 'isTrusted'
  | 'generateSealingKey'
  | 'seal'
  | 'open'
  | 'sealingKeys'
  | 'wrapSealingKey'
  | 'importSealingKey'
>;

interface CacheEntry {
  readonly secret: Promise<Buffer | null>;
  readonly sinceMs: number;
}

export class TokenKeys {
  readonly #hsm: TokenPort;
  readonly #now: () => number;
  /** In insertion order. */
  readonly #cache = new Map<string, CacheEntry>();

  constructor(hsm: TokenPort, now: () => number = () => performance.now()) {
    this.#hsm = hsm;
    this.#now = now;
  }

  async generate(): Promise<TokenKey> {
    const id = randomBytes(TOKEN_KEY_ID_BYTES).toString('hex');
    await this.call((hsm) => hsm.generateSealingKey({ id }));
    return new TokenKey(this, id, new Uint8Array());
  }

  /** `wrapped` is the key wrapped for this token, or empty if it was generated there. */
  key(id: string, wrapped: Uint8Array): TokenKey {
    return new TokenKey(this, id, wrapped);
  }

  /** Calls the token. Any error whose code is not in `expected` becomes `unavailable`. */
  async call<T>(call: (hsm: TokenPort) => Promise<T>, expected: readonly string[] = []): Promise<T> {
    try {
      return await call(this.#hsm);
    } catch (error) {
      if (expected.includes((error as { code?: string }).code ?? '')) throw error;
      throw new KeysError('unavailable', `HSM error: ${(error as Error).message}`, errorSubcode(error));
    }
  }

  /** Returns a copy of the cached result of `open` for this value. */
  async getOrUnwrap(
    name: string,
    wrapped: Uint8Array,
    open: () => Promise<Buffer | null>,
  ): Promise<Buffer | null> {
    const cacheKey = `${name}\n${Buffer.from(wrapped).toString('base64')}`;
    let found = this.#cache.get(cacheKey);
    if (!found || this.#now() - found.sinceMs >= CACHE_MS_MAX) {
      this.#cache.delete(cacheKey);
      const fresh = { secret: open(), sinceMs: this.#now() };
      this.#cache.set(cacheKey, fresh);
      fresh.secret.catch(() => {
        if (this.#cache.get(cacheKey) === fresh) this.#cache.delete(cacheKey);
      });
      for (const [oldest, { sinceMs }] of this.#cache) {
        if (this.#cache.size <= CACHE_ENTRIES_MAX && this.#now() - sinceMs < CACHE_MS_MAX) break;
        this.#cache.delete(oldest);
      }
      found = fresh;
    }
    const secret = await found.secret;
    return secret && Buffer.from(secret);
  }

  clearCache(): void {
    this.#cache.clear();
  }
}

export class TokenKey implements WrappingKey {
  readonly id: string;
  readonly #keys: TokenKeys;
  readonly #wrapped: Uint8Array;

  constructor(keys: TokenKeys, id: string, wrapped: Uint8Array) {
    this.#keys = keys;
    this.id = id;
    this.#wrapped = wrapped;
  }

  async wrap(name: string, secret: Uint8Array): Promise<Buffer> {
    const sealed = await this.#use((hsm) => hsm.seal({ id: this.id, name, secret }));
    return Buffer.concat([Buffer.from([VERSION]), Buffer.from(this.id, 'hex'), sealed]);
  }

  async unwrap(name: string, wrapped: Uint8Array): Promise<Buffer | null> {
    if (!this.hasWrapped(name, wrapped)) return null;
    return this.#keys.getOrUnwrap(name, wrapped, async () => {
      const sealed = wrapped.subarray(1 + TOKEN_KEY_ID_BYTES);
      try {
        return Buffer.from(await this.#use((hsm) => hsm.open({ id: this.id, name, sealed }), ['malformed']));
      } catch (error) {
        if ((error as { code?: string }).code === 'malformed') return null;
        throw error;
      }
    });
  }

  hasWrapped(_name: string, wrapped: Uint8Array): boolean {
    const id = Buffer.from(wrapped.subarray(1, 1 + TOKEN_KEY_ID_BYTES)).toString('hex');
    return wrapped[0] === VERSION && id === this.id;
  }

  destroy(): void {
    this.#keys.clearCache();
  }

  /** The key arrived wrapped. It may have been imported into the token since. */
  get isWrapped(): boolean {
    return this.#wrapped.length > 0;
  }

  /** Imports the key into the token if it arrived wrapped. Returns false if the token lacks it and it must be sent again. */
  async ensureInToken(): Promise<boolean> {
    const ids = await this.#keys.call((hsm) => hsm.sealingKeys({}));
    if (ids.includes(this.id)) return true;
    if (!this.isWrapped) return false;
    try {
      await this.#keys.call(
        (hsm) => hsm.importSealingKey({ id: this.id, wrapped: this.#wrapped }),
        ['malformed'],
      );
      return true;
    } catch (error) {
      if ((error as { code?: string }).code === 'malformed') return false; // It was wrapped for a previous token.
      throw error;
    }
  }

  /**
   * Wraps the key for the token with this wrapping key, or returns empty if that is this token. Another gateway with
   * the same wrapping key uses either this very token or a copy that lacks newer keys; for a copy, the security officer
   * has marked that key as trusted.
   */
  async wrapFor(tokenKey: Uint8Array, isOwn: boolean): Promise<Uint8Array> {
    const ownWrappingKey = await this.#keys.call((hsm) => hsm.wrappingKey({}));
    const isCopy = async () =>
      !isOwn && (await this.#keys.call((hsm) => hsm.isTrusted({ publicKey: ownWrappingKey })));
    if (Buffer.compare(ownWrappingKey, tokenKey) === 0 && !(await isCopy())) {
      if (await this.ensureInToken()) return new Uint8Array();
      throw new KeysError('unavailable', 'the HSM does not have the cluster key');
    }
    return this.#use((hsm) => hsm.wrapSealingKey({ id: this.id, recipientKey: tokenKey }));
  }

  /** A key from another token is imported on first use. */
  async #use<T>(call: (hsm: TokenPort) => Promise<T>, expected: readonly string[] = []): Promise<T> {
    const canImport = this.isWrapped;
    try {
      return await this.#keys.call(call, canImport ? [...expected, 'no-such-key'] : expected);
    } catch (error) {
      if (!canImport || (error as { code?: string }).code !== 'no-such-key') throw error;
      await this.#keys.call((hsm) => hsm.importSealingKey({ id: this.id, wrapped: this.#wrapped }));
      return this.#keys.call(call, expected);
    }
  }
}
