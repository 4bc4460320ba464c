/**
 * Reads the commit index from an etcd member's write-ahead log and builds a record that marks all entries as committed.
 * A failing member may never learn that its last entries were committed, and drops them when forced into a new cluster.
 * On a read-only copy we keep them; their contents are validated elsewhere.
 *
 *   segment  {frame}*, then zeros
 *   frame    u64 LE (low 56 bits: length; top byte: 0x80 | padding), record, zero padding
 *   record   1 type, 2 crc, 3 data
 *   crc      CRC-32C over the data of all records so far, continued across segments
 *
 * See: etcd server/storage/wal (doc.go, walpb/record.proto), raftpb HardState and Entry; unchanged from 3.0 to 3.6.
 */
import { crc32c } from '../leveldb/crc32c.ts';
import { bytes, encode, FieldReader, oneofInteger, ProtobufError } from './protobuf.ts';

const LENGTH_WORD_BYTES = 8;
const LENGTH_MASK = (1n << 56n) - 1n;
// Record types.
const ENTRY = 2n;
const STATE = 3n;
const CRC = 4n;

/** raftpb.HardState. */
interface HardState {
  readonly term: bigint;
  readonly vote: bigint;
  readonly commit: bigint;
}

export interface CommitRecord {
  /** Where to write the record. The rest of the segment is truncated. */
  readonly offset: number;
  readonly bytes: Uint8Array;
  /** Entries that were not known to be committed. */
  readonly entries: bigint;
}

/** Takes the whole newest segment. Returns null if all its entries are committed or it cannot be parsed. */
export function buildCommitRecord(segment: Buffer): CommitRecord | null {
  let state: HardState | null = null;
  let lastIndex = 0n;
  let offset = 0;
  let checksum = 0;
  for (const { end, type, crc, data } of readRecords(segment)) {
    if (type === CRC) checksum = crc;
    else {
      const next = crc32c(data, 0, data.length, checksum);
      if (next !== crc) break; // A torn write, which etcd truncates too.
      checksum = next;
      if (type === STATE) state = decodeHardState(data);
      else if (type === ENTRY) lastIndex = decodeEntryIndex(data); // Rewriting an entry discards all later ones.
    }
    offset = end;
  }
  if (!state || lastIndex <= state.commit) return null;
  const { term, vote } = state;
  const data = encode([oneofInteger(1, term), oneofInteger(2, vote), oneofInteger(3, lastIndex)]);
  const record = encode([
    oneofInteger(1, STATE),
    oneofInteger(2, crc32c(data, 0, data.length, checksum)),
    bytes(3, data),
  ]);
  return { offset, bytes: toFrame(record), entries: lastIndex - state.commit };
}

interface WalRecord {
  /** Offset just past the record. */
  readonly end: number;
  readonly type: bigint;
  readonly crc: number;
  readonly data: Uint8Array;
}

/** Stops at the first incomplete record. */
function* readRecords(segment: Buffer): Generator<WalRecord> {
  for (let offset = 0; offset + LENGTH_WORD_BYTES <= segment.length;) {
    const frame = segment.readBigUInt64LE(offset);
    const padding = Number((frame >> 56n) & 0x7n);
    const from = offset + LENGTH_WORD_BYTES;
    const to = from + Number(frame & LENGTH_MASK);
    offset = to + padding;
    if (to === from || offset > segment.length) return;
    const fields = decodeRecordFields(segment.subarray(from, to));
    if (!fields) return;
    yield { end: offset, ...fields };
  }
}

/** Returns null if the record is malformed. */
function decodeRecordFields(record: Uint8Array): Omit<WalRecord, 'end'> | null {
  let type = 0n;
  let crc = 0;
  let data: Uint8Array = new Uint8Array();
  try {
    const reader = new FieldReader(record);
    while (reader.next()) {
      if (reader.number === 1) type = reader.integer();
      else if (reader.number === 2) crc = Number(reader.unsigned());
      else if (reader.number === 3) data = reader.bytes();
    }
  } catch (error) {
    if (error instanceof ProtobufError) return null;
    throw error;
  }
  return { type, crc, data };
}

function decodeHardState(data: Uint8Array): HardState {
  const values = [0n, 0n, 0n, 0n]; // Indexed by field number, which starts at 1.
  const reader = new FieldReader(data);
  while (reader.next()) if (reader.number <= 3) values[reader.number] = reader.unsigned();
  const [, term = 0n, vote = 0n, commit = 0n] = values;
  return { term, vote, commit };
}

function decodeEntryIndex(entry: Uint8Array): bigint {
  const reader = new FieldReader(entry);
  while (reader.next()) if (reader.number === 3) return reader.unsigned();
  return 0n;
}

function toFrame(record: Uint8Array): Buffer {
  const padding = (LENGTH_WORD_BYTES - (record.length % LENGTH_WORD_BYTES)) % LENGTH_WORD_BYTES;
  const out = Buffer.alloc(LENGTH_WORD_BYTES + record.length + padding);
  const paddingFlag = padding === 0 ? 0n : BigInt(0x80 | padding) << 56n;
  out.writeBigUInt64LE(BigInt(record.length) | paddingFlag, 0);
  out.set(record, LENGTH_WORD_BYTES);
  return out;
}
