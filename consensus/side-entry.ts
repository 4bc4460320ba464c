/**
 * Side entries: the vault and the stored checkpoints. They can be changed or removed, so the hash chain cannot cover
 * them. Instead each has a checksum, and the log state holds the XOR of all checksums in each space. The vault stores
 * wrapped keys next to the event log; unlike events, its entries can be erased.
 *
 *   stored value = SHA-256(u32 key length | key | value) | value
 */
import { HASH_BYTES, sha256Digest } from './event-codec.ts';
import { LogError } from './event-log.ts';

export type SideSpace = 'vault' | 'checkpoints';

/** A null `value` removes the entry. */
export interface SideChange {
  readonly space: SideSpace;
  readonly key: Buffer;
  readonly value: Uint8Array | null;
}

export function encodeSideEntry(key: Buffer, value: Uint8Array): Buffer {
  return Buffer.concat([computeChecksum(key, value), value]);
}

/** The checksum that precedes a stored value, unverified. */
export function storedChecksum(stored: Buffer): Buffer {
  return stored.subarray(0, HASH_BYTES);
}

/** The value of a stored entry. Throws `log-damaged` when it was altered. */
export function decodeSideEntry(key: Buffer, stored: Buffer): Buffer {
  const value = stored.subarray(HASH_BYTES);
  if (stored.length < HASH_BYTES || !computeChecksum(key, value).equals(storedChecksum(stored))) {
    throw new LogError('log-damaged', 'a vault or checkpoint entry was altered on disk');
  }
  return value;
}

function computeChecksum(key: Buffer, value: Uint8Array): Buffer {
  const length = Buffer.alloc(4);
  length.writeUInt32BE(key.length);
  return sha256Digest(Buffer.concat([length, key, value]));
}
