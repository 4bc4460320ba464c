/** Opens a compound file ([MS-CFB]), the container of Office 97–2003 documents, Outlook messages and embedded objects. */
import { UnreadableError } from './reader-context.ts';

export interface Storage {
  readonly streams: ReadonlyMap<string, () => Buffer>;
  readonly storages: ReadonlyMap<string, Storage>;
}

const LAST_SECTOR = 0xff_ff_ff_fa;
const ENTRY_BYTES = 128;
const MINI_SECTOR_BYTES = 64;
const MINI_STREAM_BYTES_MAX = 4_095;
const STORAGE = 1;
const STREAM = 2;
const DEPTH_MAX = 32;
/** The offsets of the header's fields (§2.2). */
const HEADER = {
  sectorShift: 30,
  fatSectorCount: 44,
  firstDirectorySector: 48,
  firstMiniFatSector: 60,
  firstDifatSector: 68,
  difat: 76,
  end: 512,
};
/** The offsets of a directory entry's fields (§2.6.1). */
const ENTRY = {
  nameEnd: 64,
  type: 66,
  leftSibling: 68,
  rightSibling: 72,
  child: 76,
  firstSector: 116,
  size: 120,
};

/** Throws if the file is damaged. Reading a stream throws too. Call each stream's function once. */
export function openCompoundFile(file: Buffer): Storage {
  const sectorBytes = file.readUInt16LE(HEADER.sectorShift) === 12 ? 4_096 : 512;
  const sectors = file.subarray(sectorBytes);
  // In a valid file no sector belongs to two streams. This budget stops loops and overlapping streams.
  let bytesLeft = 3 * file.length;
  function readSector(source: Buffer, sizeBytes: number, index: number): Buffer {
    bytesLeft -= sizeBytes;
    if (bytesLeft < 0 || index * sizeBytes >= source.length) throw new UnreadableError('damaged');
    return source.subarray(index * sizeBytes, (index + 1) * sizeBytes);
  }
  function readChain(
    source: Buffer,
    sizeBytes: number,
    table: Buffer,
    first: number,
    lengthBytes?: number,
  ): Buffer {
    const chunks: Buffer[] = [];
    const isComplete = (): boolean => lengthBytes !== undefined && chunks.length * sizeBytes >= lengthBytes;
    for (let at = first; at <= LAST_SECTOR && !isComplete(); at = table.readUInt32LE(at * 4))
      chunks.push(readSector(source, sizeBytes, at));
    const data = Buffer.concat(chunks);
    if (data.length < (lengthBytes ?? 0)) throw new UnreadableError('damaged');
    return data.subarray(0, lengthBytes);
  }

  // The DIFAT lists the sectors of the allocation table. It starts in the header and continues in a chain of sectors.
  const tableSectors: Buffer[] = [];
  for (
    let list = file.subarray(HEADER.difat, HEADER.end), next = file.readUInt32LE(HEADER.firstDifatSector);
    ;
  ) {
    for (
      let at = 0;
      at < list.length && tableSectors.length < file.readUInt32LE(HEADER.fatSectorCount);
      at += 4
    )
      tableSectors.push(readSector(sectors, sectorBytes, list.readUInt32LE(at)));
    if (next > LAST_SECTOR || tableSectors.length >= file.readUInt32LE(HEADER.fatSectorCount)) break;
    const nextSector = readSector(sectors, sectorBytes, next);
    list = nextSector.subarray(0, -4);
    next = nextSector.readUInt32LE(sectorBytes - 4);
  }
  const table = Buffer.concat(tableSectors);
  const directory = readChain(sectors, sectorBytes, table, file.readUInt32LE(HEADER.firstDirectorySector));
  const miniTable = readChain(sectors, sectorBytes, table, file.readUInt32LE(HEADER.firstMiniFatSector));
  const miniSectors = readChain(sectors, sectorBytes, table, directory.readUInt32LE(ENTRY.firstSector));

  const seen = new Set<number>();
  function readStorage(parent: Buffer, depth: number): Storage {
    if (depth > DEPTH_MAX) throw new UnreadableError('too-deep');
    const streams = new Map<string, () => Buffer>();
    const storages = new Map<string, Storage>();
    const pending = [parent.readUInt32LE(ENTRY.child)];
    for (const index of pending) {
      if (index > LAST_SECTOR || seen.has(index)) continue;
      seen.add(index);
      const entry = directory.subarray(index * ENTRY_BYTES, (index + 1) * ENTRY_BYTES);
      pending.push(entry.readUInt32LE(ENTRY.leftSibling), entry.readUInt32LE(ENTRY.rightSibling));
      const name = entry.toString('utf16le', 0, ENTRY.nameEnd).split('\0')[0]!.toLowerCase();
      const first = entry.readUInt32LE(ENTRY.firstSector);
      const sizeBytes = entry.readUInt32LE(ENTRY.size);
      if (entry[ENTRY.type] === STORAGE) storages.set(name, readStorage(entry, depth + 1));
      if (entry[ENTRY.type] === STREAM)
        streams.set(name, () =>
          sizeBytes > MINI_STREAM_BYTES_MAX
            ? readChain(sectors, sectorBytes, table, first, sizeBytes)
            : readChain(miniSectors, MINI_SECTOR_BYTES, miniTable, first, sizeBytes),
        );
    }
    return { streams, storages };
  }
  return readStorage(directory, 0);
}

/** Empty if there is no such stream. Names are in lower case. */
export const readOleStream = (storage: Storage, name: string): Buffer =>
  storage.streams.get(name)?.() ?? Buffer.alloc(0);
