/**
 * The state that must match between the log and its head file: the head, a write counter and digests of the side data.
 * It is one fixed-size record, identical in LevelDB and in the head file.
 *
 *   "SGLH" | u32 1 | u32 generation | u64 position | u64 writes | 32 hash | 32 vault | 32 checkpoints | 32 SHA-256
 */
import { HASH_BYTES, NO_HASH, sha256Digest } from './event-codec.ts';
import type { Head } from './event-log.ts';

export interface LogState extends Head {
  /** Counts all durable writes, so that a lost write of side data is detected even though the head did not move. */
  readonly writes: bigint;
  /** XOR of the checksums of all vault entries (side-entry.ts). */
  readonly vault: Uint8Array;
  /** XOR of the checksums of all stored checkpoints. */
  readonly checkpoints: Uint8Array;
}

const MAGIC = Buffer.from('SGLH');
const FORMAT = 1;
const DIGESTS_OFFSET = 28;
const CHECKSUM_OFFSET = DIGESTS_OFFSET + 3 * HASH_BYTES;
export const STATE_BYTES = CHECKSUM_OFFSET + HASH_BYTES;

export const EMPTY_STATE: LogState = {
  position: 0n,
  hash: NO_HASH,
  generation: 1,
  writes: 0n,
  vault: NO_HASH,
  checkpoints: NO_HASH,
};

export function encodeState(state: LogState): Buffer {
  const out = Buffer.alloc(STATE_BYTES);
  MAGIC.copy(out);
  out.writeUInt32BE(FORMAT, 4);
  out.writeUInt32BE(state.generation, 8);
  out.writeBigUInt64BE(state.position, 12);
  out.writeBigUInt64BE(state.writes, 20);
  out.set(state.hash, DIGESTS_OFFSET);
  out.set(state.vault, DIGESTS_OFFSET + HASH_BYTES);
  out.set(state.checkpoints, DIGESTS_OFFSET + 2 * HASH_BYTES);
  out.set(sha256Digest(out.subarray(0, CHECKSUM_OFFSET)), CHECKSUM_OFFSET);
  return out;
}

/** Returns null if the record is malformed or altered. */
export function decodeState(bytes: Buffer): LogState | null {
  if (bytes.length !== STATE_BYTES || !bytes.subarray(0, 4).equals(MAGIC)) return null;
  if (bytes.readUInt32BE(4) !== FORMAT) return null;
  if (!sha256Digest(bytes.subarray(0, CHECKSUM_OFFSET)).equals(bytes.subarray(CHECKSUM_OFFSET))) return null;
  const digest = (n: number): Buffer =>
    bytes.subarray(DIGESTS_OFFSET + n * HASH_BYTES, DIGESTS_OFFSET + (n + 1) * HASH_BYTES);
  return {
    generation: bytes.readUInt32BE(8),
    position: bytes.readBigUInt64BE(12),
    writes: bytes.readBigUInt64BE(20),
    hash: digest(0),
    vault: digest(1),
    checkpoints: digest(2),
  };
}

/** Adds an entry's checksum to a digest, or removes it again. */
export function xorDigest(digest: Uint8Array, checksum: Uint8Array): Uint8Array {
  return digest.map((byte, i) => byte ^ checksum[i]!);
}
