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
const FORMAT_OFFSET = 4;
const GENERATION_OFFSET = 8;
const POSITION_OFFSET = 12;
const WRITES_OFFSET = 20;
const HASH_OFFSET = 28;
const VAULT_OFFSET = HASH_OFFSET + HASH_BYTES;
const CHECKPOINTS_OFFSET = VAULT_OFFSET + HASH_BYTES;
const CHECKSUM_OFFSET = CHECKPOINTS_OFFSET + HASH_BYTES;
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
  out.writeUInt32BE(FORMAT, FORMAT_OFFSET);
  out.writeUInt32BE(state.generation, GENERATION_OFFSET);
  out.writeBigUInt64BE(state.position, POSITION_OFFSET);
  out.writeBigUInt64BE(state.writes, WRITES_OFFSET);
  out.set(state.hash, HASH_OFFSET);
  out.set(state.vault, VAULT_OFFSET);
  out.set(state.checkpoints, CHECKPOINTS_OFFSET);
  out.set(sha256Digest(out.subarray(0, CHECKSUM_OFFSET)), CHECKSUM_OFFSET);
  return out;
}

/** Returns null if the record is malformed or altered. */
export function decodeState(bytes: Buffer): LogState | null {
  if (bytes.length !== STATE_BYTES || !bytes.subarray(0, MAGIC.length).equals(MAGIC)) return null;
  if (bytes.readUInt32BE(FORMAT_OFFSET) !== FORMAT) return null;
  if (!sha256Digest(bytes.subarray(0, CHECKSUM_OFFSET)).equals(bytes.subarray(CHECKSUM_OFFSET))) return null;
  const digestAt = (offset: number): Buffer => bytes.subarray(offset, offset + HASH_BYTES);
  return {
    generation: bytes.readUInt32BE(GENERATION_OFFSET),
    position: bytes.readBigUInt64BE(POSITION_OFFSET),
    writes: bytes.readBigUInt64BE(WRITES_OFFSET),
    hash: digestAt(HASH_OFFSET),
    vault: digestAt(VAULT_OFFSET),
    checkpoints: digestAt(CHECKPOINTS_OFFSET),
  };
}

/** Adds an entry's checksum to a digest, or removes it again. */
export function xorDigest(digest: Uint8Array, checksum: Uint8Array): Uint8Array {
  return digest.map((byte, i) => byte ^ checksum[i]!);
}
