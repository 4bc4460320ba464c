/**
 * Reads one value from a bbolt file, which is etcd's database. Integers are little-endian on amd64 and arm64.
 *
 *   page      u64 id, u16 flags, u16 element count, u32 overflow pages, then the elements
 *   meta      pages 0 and 1: u32 magic, u32 version, u32 page size, u32 flags, bucket, u64 free list, u64 pages, u64 transaction
 *   branch    u32 key offset, u32 key length, u64 child page
 *   leaf      u32 flags, u32 key offset, u32 key length, u32 value length
 *   bucket    u64 root page, u64 sequence. If the root is 0, its only page follows inline
 */
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';

const MAGIC = 0xed0cdaed;
const HEADER_BYTES = 16;
const ELEMENT_BYTES = 16;
const BUCKET_BYTES = 16;
/** Field offsets, in bytes. */
const META = { magic: 16, pageBytes: 24, root: 32, transaction: 64, end: 72 };
const PAGE = { flags: 8, count: 10, overflow: 12 };
const BRANCH_ELEMENT = { keyOffset: 0, keyLength: 4, child: 8 };
const LEAF_ELEMENT = { keyOffset: 4, keyLength: 8, valueLength: 12 };
/** Page flags. */
const BRANCH = 1;
const LEAF = 2;
const DEPTH_MAX = 16; // The pages of a damaged file can form a cycle.

/** Returns null if there is no such value, or if the file is damaged. Throws if it cannot be read. */
export function readBoltValue(path: string, bucketName: string, key: string): Buffer | null {
  const file = openSync(path, 'r');
  try {
    const first = readBytes(file, 0, META.end);
    if (first.readUInt32LE(META.magic) !== MAGIC) return null;
    const pageBytes = first.readUInt32LE(META.pageBytes);
    const second = readBytes(file, pageBytes, META.end);
    const isSecondNewer = second.readBigUInt64LE(META.transaction) > first.readBigUInt64LE(META.transaction);
    const readPage = (id: bigint): Buffer => {
      const position = Number(id) * pageBytes;
      const overflow = readBytes(file, position, HEADER_BYTES).readUInt32LE(PAGE.overflow);
      return readBytes(file, position, (1 + overflow) * pageBytes);
    };
    const root = (isSecondNewer ? second : first).subarray(META.root);
    const bucket = lookUp(root, Buffer.from(bucketName), readPage);
    return bucket && lookUp(bucket, Buffer.from(key), readPage);
  } catch (error) {
    if (error instanceof RangeError) return null;
    throw error;
  } finally {
    closeSync(file);
  }
}

function readBytes(file: number, position: number, length: number): Buffer {
  if (position + length > fstatSync(file).size) throw new RangeError('beyond the end of the file');
  const bytes = Buffer.alloc(length);
  readSync(file, bytes, 0, length, position);
  return bytes;
}

function lookUp(bucket: Buffer, key: Buffer, readPage: (id: bigint) => Buffer): Buffer | null {
  const root = bucket.readBigUInt64LE(0);
  let page = root === 0n ? bucket.subarray(BUCKET_BYTES) : readPage(root);
  for (let depth = 0; depth < DEPTH_MAX && pageFlags(page) === BRANCH; depth++) {
    const child = pageElements(page).findLast((element) => branchKey(element).compare(key) <= 0);
    if (!child) return null;
    page = readPage(child.readBigUInt64LE(BRANCH_ELEMENT.child));
  }
  if (pageFlags(page) !== LEAF) return null;
  for (const element of pageElements(page)) {
    const keyStart = element.readUInt32LE(LEAF_ELEMENT.keyOffset);
    const valueStart = keyStart + element.readUInt32LE(LEAF_ELEMENT.keyLength);
    if (element.subarray(keyStart, valueStart).equals(key))
      return element.subarray(valueStart, valueStart + element.readUInt32LE(LEAF_ELEMENT.valueLength));
  }
  return null;
}

const pageFlags = (page: Buffer): number => page.readUInt16LE(PAGE.flags);

/** Each extends to the end of the page, because its key offset is relative to the element. */
const pageElements = (page: Buffer): Buffer[] =>
  Array.from({ length: page.readUInt16LE(PAGE.count) }, (_, i) =>
    page.subarray(HEADER_BYTES + i * ELEMENT_BYTES),
  );

function branchKey(element: Buffer): Buffer {
  const start = element.readUInt32LE(BRANCH_ELEMENT.keyOffset);
  return element.subarray(start, start + element.readUInt32LE(BRANCH_ELEMENT.keyLength));
}
