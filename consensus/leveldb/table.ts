/**
 * Verifies a LevelDB table file (see LevelDB's `table_format` document): the checksum of every block, and that data
 * blocks, filter, indexes and footer fill the file without gaps.
 *
 * As opened by classic-level, LevelDB does not verify checksums on read. A corrupt byte would be returned as data, be
 * copied under a new checksum by the next compaction, or abort the process in an assertion.
 */
import { maskedCrc32c } from './crc32c.ts';
import { readVarint, uncompressSnappy } from './snappy.ts';

const TRAILER_BYTES = 5; // Compression type and checksum, after each block.
const FOOTER_BYTES = 48;
const HANDLES_BYTES = 40;
const MAGIC = Buffer.from('57fb808b247547db', 'hex');
const SNAPPY = 1;

interface BlockHandle {
  readonly offset: number;
  readonly size: number;
}

/** Describes the damage; empty if the table is intact. */
export function findTableProblem(file: Buffer): string {
  try {
    checkTable(file);
    return '';
  } catch (error) {
    if (error instanceof RangeError) return error.message;
    throw error;
  }
}

function checkTable(file: Buffer): void {
  const footerOffset = file.length - FOOTER_BYTES;
  if (footerOffset < 0 || !file.subarray(footerOffset + HANDLES_BYTES).equals(MAGIC))
    throw new RangeError('no footer');
  const handles = file.subarray(footerOffset, footerOffset + HANDLES_BYTES);
  const [metaIndex, indexOffset] = readHandle(handles, 0);
  const [index, end] = readHandle(handles, indexOffset);
  if (handles.subarray(end).some((byte) => byte !== 0)) throw new RangeError('footer');
  const blocks = readBlockValues(readBlock(file, index)).map((value) => readHandle(value, 0)[0]);
  const filters = readBlockValues(readBlock(file, metaIndex)).map((value) => readHandle(value, 0)[0]);
  let next = 0;
  for (const block of [...blocks, ...filters, metaIndex, index]) {
    if (block.offset !== next) throw new RangeError(`no block at ${next}`);
    verifyChecksum(file, block);
    next = block.offset + block.size + TRAILER_BYTES;
  }
  if (next !== footerOffset) throw new RangeError(`unexpected bytes between ${next} and the footer`);
}

function readHandle(bytes: Uint8Array, position: number): [BlockHandle, number] {
  const [offset, sizeOffset] = readVarint(bytes, position);
  const [size, end] = readVarint(bytes, sizeOffset);
  return [{ offset, size }, end];
}

function verifyChecksum(file: Buffer, { offset, size }: BlockHandle): void {
  const end = offset + size;
  if (end + TRAILER_BYTES > file.length)
    throw new RangeError(`block at ${offset} extends past the end of the file`);
  if (maskedCrc32c(file, offset, end + 1) !== file.readUInt32LE(end + 1)) {
    throw new RangeError(`block at ${offset} has a wrong checksum`);
  }
}

function readBlock(file: Buffer, handle: BlockHandle): Uint8Array {
  verifyChecksum(file, handle);
  const end = handle.offset + handle.size;
  const stored = file.subarray(handle.offset, end);
  return file[end] === SNAPPY ? uncompressSnappy(stored) : stored;
}

/** The values of a block. The keys are prefix-compressed and not needed here. */
function readBlockValues(block: Uint8Array): Uint8Array[] {
  const view = new DataView(block.buffer, block.byteOffset, block.length);
  const restarts = view.getUint32(block.length - 4, true);
  const end = block.length - 4 * (restarts + 1);
  const values: Uint8Array[] = [];
  for (let position = 0; position < end;) {
    const [, unsharedOffset] = readVarint(block, position);
    const [unshared, lengthOffset] = readVarint(block, unsharedOffset);
    const [length, keyOffset] = readVarint(block, lengthOffset);
    position = keyOffset + unshared + length;
    if (position > end) throw new RangeError('index entry');
    values.push(block.subarray(position - length, position));
  }
  return values;
}
