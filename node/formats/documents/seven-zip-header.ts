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

/** Files that were compressed together. */
export interface Folder {
  readonly coders: readonly Coder[];
  readonly packed: readonly Buffer[];
  sizeBytes: number;
  checksum: number | null;
  /** The last file takes the rest, and has no size here. */
  files: { readonly sizeBytes: number | null; checksum: number | null }[];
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

  /** Reads the checksums, if there are any, and the end of the section. */
  endSection(items: readonly { checksum: number | null }[]): void {
    if (this.accept(ID.checksums)) {
      const present = this.input.u8() === 0 ? this.input.take(Math.ceil(items.length / 8)) : null;
      for (const [i, item] of items.entries())
        if (!present || present[i >> 3]! & (0x80 >> (i & 7))) item.checksum = this.input.u32();
    }
    this.expect(ID.end);
  }
}

export function readFolders(header: HeaderReader, body: Buffer): Folder[] {
  const folders = readUnpackInfo(header, readPackedStreams(header, body));
  if (header.accept(ID.substreams)) readSubstreams(header, folders);
  header.expect(ID.end);
  return folders;
}

function readPackedStreams(header: HeaderReader, body: Buffer): Buffer[] {
  header.expect(ID.packInfo);
  const data = new ByteCursor(body.subarray(header.readNumber()));
  const streamCount = header.readNumber();
  header.expect(ID.sizes);
  const streams = header.readList(streamCount, () => data.take(header.readNumber()));
  header.endSection(streams.map(() => ({ checksum: null })));
  return streams;
}

function readUnpackInfo(header: HeaderReader, streams: Buffer[]): Folder[] {
  header.expect(ID.unpackInfo);
  header.expect(ID.folders);
  const folderCount = header.readNumber();
  header.expect(0); // The list is not stored elsewhere.
  const folders = header.readList(folderCount, () => readFolder(header, streams));
  header.expect(ID.unpackedSizes);
  for (const folder of folders) folder.sizeBytes = Math.max(...folder.coders.map(() => header.readNumber()));
  header.endSection(folders);
  return folders;
}

/** Fills in the files of each folder. */
function readSubstreams(header: HeaderReader, folders: readonly Folder[]): void {
  const hasCounts = header.accept(ID.fileCounts);
  const counts = folders.map(() => (hasCounts ? header.readNumber() : 1));
  header.accept(ID.sizes);
  for (const [i, count] of counts.entries())
    folders[i]!.files = header.readList(count, (index) => ({
      sizeBytes: index < count - 1 ? header.readNumber() : null,
      checksum: null,
    }));
  header.endSection(
    folders.flatMap(({ files, checksum }) => (files.length === 1 && checksum !== null ? [] : files)),
  );
}

/** Takes the folder's own streams out of `streams`. */
function readFolder(header: HeaderReader, streams: Buffer[]): Folder {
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
  const files = [{ sizeBytes: null, checksum: null }];
  return { coders, packed: streams.splice(0, streamCount), sizeBytes: 0, checksum: null, files };
}
