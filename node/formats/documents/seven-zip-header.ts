/** Parses the header of a 7z archive, which describes how its files are packed. */
import { ByteCursor } from '#domain/formats/tnef/byte-cursor.ts';
import { UnreadableError } from './reader-context.ts';

const ITEMS_MAX = 20_000;
export const ID = {
  end: 0,
  header: 1,
  streams: 4,
  files: 5,
  packInfo: 6,
  unpackInfo: 7,
  substreams: 8,
  sizes: 9,
  checksums: 10,
  folders: 11,
  unpackedSizes: 12,
  fileCounts: 13,
  names: 17,
  packedHeader: 23,
};
/** The first byte of a coder. */
const CODER_FLAG = { methodLength: 0x0f, hasStreamCounts: 0x10, hasProperties: 0x20 };

interface Coder {
  readonly method: string;
  readonly properties: Buffer;
  readonly inputs: number;
}

interface FolderFile {
  /** Null for the last file, which takes the rest. */
  readonly sizeBytes: number | null;
  readonly checksum: number | null;
}

/** Files that were compressed together. */
export interface Folder {
  readonly coders: readonly Coder[];
  readonly packed: readonly Buffer[];
  readonly sizeBytes: number;
  readonly checksum: number | null;
  readonly files: readonly FolderFile[];
}

export class HeaderReader {
  readonly input: ByteCursor;

  constructor(bytes: Buffer) {
    this.input = new ByteCursor(bytes);
  }

  /** Consumes the next byte if it has this value. */
  accept(id: number): boolean {
    const isNext = this.input.rest()[0] === id;
    if (isNext) this.input.u8();
    return isNext;
  }

  expect(id: number): void {
    if (!this.accept(id)) throw new UnreadableError('unsupported');
  }

  /** The first byte's leading 1 bits count the bytes that follow. Its other bits are the number's highest. */
  readNumber(): number {
    const first = this.input.u8();
    const length = Math.clz32(~(first << 24));
    return this.input.take(length).reduceRight((value, byte) => value * 256 + byte, first & (0x7f >> length));
  }

  readList<T>(length: number, read: (index: number) => T): T[] {
    if (length > ITEMS_MAX) throw new UnreadableError('too-large');
    return Array.from({ length }, (_, index) => read(index));
  }

  /** Returns a checksum for each of `count` items, or null where the archive has none. */
  readChecksums(count: number): (number | null)[] {
    if (!this.accept(ID.checksums)) return Array.from({ length: count }, () => null);
    const areAllPresent = this.input.u8() !== 0;
    const presenceBits = areAllPresent ? null : this.input.take(Math.ceil(count / 8));
    return Array.from({ length: count }, (_, index) =>
      presenceBits === null || isBitSet(presenceBits, index) ? this.input.u32() : null,
    );
  }
}

/** Bit 0 is the highest bit of the first byte. */
const isBitSet = (bits: Buffer, index: number): boolean => (bits[index >> 3]! & (0x80 >> (index & 7))) !== 0;

export function readFolders(header: HeaderReader, body: Buffer): Folder[] {
  const undivided = readUnpackInfo(header, readPackedStreams(header, body));
  const folders = header.accept(ID.substreams) ? readSubstreams(header, undivided) : undivided;
  header.expect(ID.end);
  return folders;
}

function readPackedStreams(header: HeaderReader, body: Buffer): Buffer[] {
  header.expect(ID.packInfo);
  const data = new ByteCursor(body.subarray(header.readNumber()));
  const streamCount = header.readNumber();
  header.expect(ID.sizes);
  const streams = header.readList(streamCount, () => data.take(header.readNumber()));
  header.readChecksums(streams.length); // Only the unpacked data is verified.
  header.expect(ID.end);
  return streams;
}

/** Returns each folder as a single file. */
function readUnpackInfo(header: HeaderReader, streams: readonly Buffer[]): Folder[] {
  header.expect(ID.unpackInfo);
  header.expect(ID.folders);
  const folderCount = header.readNumber();
  header.expect(0); // The list is not stored elsewhere.
  const coderChains = header.readList(folderCount, () => readCoderChain(header));
  header.expect(ID.unpackedSizes);
  const sizes = coderChains.map(({ coders }) => Math.max(...coders.map(() => header.readNumber())));
  const checksums = header.readChecksums(coderChains.length);
  header.expect(ID.end);
  const remainingStreams = [...streams];
  return coderChains.map(({ coders, streamCount }, i) => ({
    coders,
    packed: remainingStreams.splice(0, streamCount),
    sizeBytes: sizes[i]!,
    checksum: checksums[i]!,
    files: [{ sizeBytes: null, checksum: null }],
  }));
}

/** Returns the folders divided into their files. */
function readSubstreams(header: HeaderReader, folders: readonly Folder[]): Folder[] {
  const hasCounts = header.accept(ID.fileCounts);
  const fileCounts = folders.map(() => (hasCounts ? header.readNumber() : 1));
  header.accept(ID.sizes);
  const fileSizes = fileCounts.map((count) =>
    header.readList(count, (index) => (index < count - 1 ? header.readNumber() : null)),
  );
  // A folder's only file has no checksum of its own if the folder has one.
  const checksumCounts = fileCounts.map((count, i) =>
    count === 1 && folders[i]!.checksum !== null ? 0 : count,
  );
  const checksums = header.readChecksums(checksumCounts.reduce((sum, count) => sum + count, 0));
  header.expect(ID.end);
  let offset = 0;
  return folders.map((folder, i) => {
    const ownChecksums = checksums.slice(offset, offset + checksumCounts[i]!);
    offset += ownChecksums.length;
    const files = fileSizes[i]!.map((sizeBytes, index) => ({
      sizeBytes,
      checksum: ownChecksums[index] ?? null,
    }));
    return { ...folder, files };
  });
}

/** Reads a folder's coders, and counts the packed streams that they consume. */
function readCoderChain(header: HeaderReader): { coders: Coder[]; streamCount: number } {
  const coders = header.readList(header.readNumber(), (): Coder => {
    const flags = header.input.u8();
    const method = header.input.take(flags & CODER_FLAG.methodLength).toString('hex');
    const hasStreamCounts = (flags & CODER_FLAG.hasStreamCounts) !== 0;
    const inputs = hasStreamCounts ? header.readNumber() : 1;
    if (hasStreamCounts) header.expect(1);
    return {
      method,
      inputs,
      properties: header.input.take(flags & CODER_FLAG.hasProperties ? header.readNumber() : 0),
    };
  });
  // How several coders are connected is skipped, because such folders are not unpacked.
  const links = coders.length - 1;
  const streamCount = coders.reduce((sum, { inputs }) => sum + inputs, 0) - links;
  header.readList(2 * links + (streamCount > 1 ? streamCount : 0), () => header.readNumber());
  return { coders, streamCount };
}
