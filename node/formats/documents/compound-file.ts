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
export const openCompoundFile = (file: Buffer): Storage => new CompoundFile(file).readRoot();

/** Equally sized sectors, and the allocation table that links them into chains. */
interface SectorSpace {
  readonly sectors: Buffer;
  readonly sectorBytes: number;
  readonly table: Buffer;
}

class CompoundFile {
  /** In a valid file no sector belongs to two streams. This budget stops loops and overlapping streams. */
  #bytesLeft: number;
  readonly #regular: SectorSpace;
  /** Holds the small streams. */
  readonly #mini: SectorSpace;
  readonly #directory: Buffer;
  readonly #seenEntries = new Set<number>();

  constructor(file: Buffer) {
    const sectorBytes = file.readUInt16LE(HEADER.sectorShift) === 12 ? 4_096 : 512;
    const sectors = file.subarray(sectorBytes);
    this.#bytesLeft = 3 * file.length;
    this.#regular = { sectors, sectorBytes, table: this.#readAllocationTable(file, sectors, sectorBytes) };
    this.#directory = this.#readChain(this.#regular, file.readUInt32LE(HEADER.firstDirectorySector));
    this.#mini = {
      table: this.#readChain(this.#regular, file.readUInt32LE(HEADER.firstMiniFatSector)),
      sectors: this.#readChain(this.#regular, this.#directory.readUInt32LE(ENTRY.firstSector)),
      sectorBytes: MINI_SECTOR_BYTES,
    };
  }

  readRoot(): Storage {
    return this.#readStorage(this.#directory, 0);
  }

  /** The DIFAT lists the sectors of the allocation table. It starts in the header and continues in a chain of sectors. */
  #readAllocationTable(file: Buffer, sectors: Buffer, sectorBytes: number): Buffer {
    const tableSectors: Buffer[] = [];
    let list = file.subarray(HEADER.difat, HEADER.end);
    let next = file.readUInt32LE(HEADER.firstDifatSector);
    const count = file.readUInt32LE(HEADER.fatSectorCount);
    for (;;) {
      for (let at = 0; at < list.length && tableSectors.length < count; at += 4)
        tableSectors.push(this.#readSector(sectors, sectorBytes, list.readUInt32LE(at)));
      if (next > LAST_SECTOR || tableSectors.length >= count) return Buffer.concat(tableSectors);
      const nextSector = this.#readSector(sectors, sectorBytes, next);
      list = nextSector.subarray(0, -4);
      next = nextSector.readUInt32LE(sectorBytes - 4);
    }
  }

  #readSector(sectors: Buffer, sectorBytes: number, index: number): Buffer {
    this.#bytesLeft -= sectorBytes;
    if (this.#bytesLeft < 0 || index * sectorBytes >= sectors.length) throw new UnreadableError('damaged');
    return sectors.subarray(index * sectorBytes, (index + 1) * sectorBytes);
  }

  #readChain({ sectors, sectorBytes, table }: SectorSpace, first: number, lengthBytes?: number): Buffer {
    const chunks: Buffer[] = [];
    const isComplete = (): boolean => lengthBytes !== undefined && chunks.length * sectorBytes >= lengthBytes;
    for (let at = first; at <= LAST_SECTOR && !isComplete(); at = table.readUInt32LE(at * 4))
      chunks.push(this.#readSector(sectors, sectorBytes, at));
    const data = Buffer.concat(chunks);
    if (data.length < (lengthBytes ?? 0)) throw new UnreadableError('damaged');
    return data.subarray(0, lengthBytes);
  }

  #readStorage(parent: Buffer, depth: number): Storage {
    if (depth > DEPTH_MAX) throw new UnreadableError('too-deep');
    const streams = new Map<string, () => Buffer>();
    const storages = new Map<string, Storage>();
    const pending = [parent.readUInt32LE(ENTRY.child)];
    for (const index of pending) {
      if (index > LAST_SECTOR || this.#seenEntries.has(index)) continue;
      this.#seenEntries.add(index);
      const entry = this.#directory.subarray(index * ENTRY_BYTES, (index + 1) * ENTRY_BYTES);
      pending.push(entry.readUInt32LE(ENTRY.leftSibling), entry.readUInt32LE(ENTRY.rightSibling));
      const name = entry.toString('utf16le', 0, ENTRY.nameEnd).split('\0')[0]!.toLowerCase();
      const first = entry.readUInt32LE(ENTRY.firstSector);
      const sizeBytes = entry.readUInt32LE(ENTRY.size);
      const space = sizeBytes > MINI_STREAM_BYTES_MAX ? this.#regular : this.#mini;
      if (entry[ENTRY.type] === STORAGE) storages.set(name, this.#readStorage(entry, depth + 1));
      if (entry[ENTRY.type] === STREAM) streams.set(name, () => this.#readChain(space, first, sizeBytes));
    }
    return { streams, storages };
  }
}

/** Empty if there is no such stream. Names are in lower case. */
export const readOleStream = (storage: Storage, name: string): Buffer =>
  storage.streams.get(name)?.() ?? Buffer.alloc(0);
