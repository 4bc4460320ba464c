/**
 * Wraps vault values with a cluster key, bound to the value's name, so that a value moved to another name (such as one
 * user's data key in another's place) cannot be unwrapped.
 *
 * Software keys use AES-256-GCM. Layout: version (1) | nonce (12) | ciphertext | tag (16).
 */
import { createCipheriv, createDecipheriv, createHash, randomBytes } from 'node:crypto';

export const CLUSTER_KEY_BYTES = 32;
const VERSION = 1;
const NONCE_BYTES = 12;
const TAG_BYTES = 16;

/** A cluster key, in software or in an HSM. */
export interface WrappingKey {
  /** Identifies the key without revealing it. */
  readonly id: string;
  wrap(name: string, secret: Uint8Array): Promise<Buffer>;
  /** Returns null unless this key wrapped the value under this name. The caller zeroes the result after use. */
  unwrap(name: string, wrapped: Uint8Array): Promise<Buffer | null>;
  hasWrapped(name: string, wrapped: Uint8Array): boolean;
  /** Removes the key from this process's memory. */
  destroy(): void;
}

export class SoftwareClusterKey implements WrappingKey {
  readonly id: string;
  readonly octets: Uint8Array;

  /** `octets` are zeroed by `destroy`. */
  constructor(octets: Uint8Array) {
    this.octets = octets;
    this.id = createHash('sha256')
      .update('sealgate cluster key id\n')
      .update(octets)
      .digest('hex')
      .slice(0, 32);
  }

  async wrap(name: string, secret: Uint8Array): Promise<Buffer> {
    const nonce = randomBytes(NONCE_BYTES); // A random nonce is safe: far fewer than 2^32 values are ever wrapped with one cluster key.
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

  destroy(): void {
    this.octets.fill(0);
  }

  #open(name: string, wrapped: Uint8Array): Buffer | null {
    const tagOffset = wrapped.length - TAG_BYTES;
    if (wrapped[0] !== VERSION || tagOffset < 1 + NONCE_BYTES) return null;
    const nonce = wrapped.subarray(1, 1 + NONCE_BYTES);
    const decipher = createDecipheriv('aes-256-gcm', this.octets, nonce, { authTagLength: TAG_BYTES });
    decipher.setAAD(Buffer.from(name)).setAuthTag(wrapped.subarray(tagOffset));
    try {
      return Buffer.concat([decipher.update(wrapped.subarray(1 + NONCE_BYTES, tagOffset)), decipher.final()]);
    } catch {
      return null;
    }
  }
}
