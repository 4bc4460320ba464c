/**
 * Wrapping of vault values under a cluster key, bound to the value's name in the vault: a value that someone moved to
 * another name (one person's data key put in another's place) does not open.
 *
 * A key of octets is used here, with AES-256-GCM. Layout: version (1) | nonce (12) | ciphertext | tag (16).
 */
import { createCipheriv, createDecipheriv, createHash, randomBytes } from 'node:crypto';

export const CLUSTER_KEY_BYTES = 32;
const VERSION = 1;
const NONCE_BYTES = 12;
const TAG_BYTES = 16;

/** A cluster key, wherever it lies. */
export interface WrappingKey {
  /** Names it without telling it. */
  readonly id: string;
  wrap(name: string, secret: Uint8Array): Promise<Buffer>;
  /** Null when it was not wrapped by this key under this name. The caller zeroes it after use. */
  unwrap(name: string, wrapped: Uint8Array): Promise<Buffer | null>;
  /** Whether this key has wrapped it. */
  hasWrapped(name: string, wrapped: Uint8Array): boolean;
  /** Out of the memory of this process. */
  forget(): void;
}

export class SoftwareClusterKey implements WrappingKey {
  readonly id: string;
  readonly octets: Uint8Array;

  /** `octets` are zeroed by `forget`. */
  constructor(octets: Uint8Array) {
    this.octets = octets;
    this.id = createHash('sha256')
      .update('sealgate cluster key id\n')
      .update(octets)
      .digest('hex')
      .slice(0, 32);
  }

  async wrap(name: string, secret: Uint8Array): Promise<Buffer> {
    const nonce = randomBytes(NONCE_BYTES); // Random: far fewer than 2^32 values are ever wrapped under one cluster key.
    const cipher = createCipheriv('aes-256-gcm', this.octets, nonce).setAAD(Buffer.from(name));
    const sealed = [cipher.update(secret), cipher.final(), cipher.getAuthTag()];
    return Buffer.concat([Buffer.from([VERSION]), nonce, ...sealed]);
  }

  async unwrap(name: string, wrapped: Uint8Array): Promise<Buffer | null> {
    return this.#open(name, wrapped);
  }

  hasWrapped(name: string, wrapped: Uint8Array): boolean {
    const opened = this.#open(name, wrapped);
    opened?.fill(0);
    return opened !== null;
  }

  forget(): void {
    this.octets.fill(0);
  }

  #open(name: string, wrapped: Uint8Array): Buffer | null {
    const tagAt = wrapped.length - TAG_BYTES;
    if (wrapped[0] !== VERSION || tagAt < 1 + NONCE_BYTES) return null;
    const nonce = wrapped.subarray(1, 1 + NONCE_BYTES);
    const decipher = createDecipheriv('aes-256-gcm', this.octets, nonce, { authTagLength: TAG_BYTES });
    decipher.setAAD(Buffer.from(name)).setAuthTag(wrapped.subarray(tagAt));
    try {
      return Buffer.concat([decipher.update(wrapped.subarray(1 + NONCE_BYTES, tagAt)), decipher.final()]);
    } catch {
      return null;
    }
  }
}
