/** Writes a small compound file ([MS-CFB]), since no free program writes Outlook messages. It holds about 60 KB. */
export interface Tree {
  readonly [name: string]: Buffer | Tree;
}

const END = 0xff_ff_ff_fe;
const NONE = 0xff_ff_ff_ff;

/** Appends `data` to `units` in pieces of `sizeBytes`, chained in `table`, and returns the first piece's number. */
function allocate(data: Buffer, sizeBytes: number, units: Buffer[], table: number[]): number {
  const first = data.length === 0 ? END : units.length;
  for (let at = 0; at < data.length; at += sizeBytes) {
    units.push(Buffer.concat([data.subarray(at, at + sizeBytes)], sizeBytes));
    table.push(at + sizeBytes < data.length ? units.length : END);
  }
  return first;
}

export function compoundFile(tree: Tree): Buffer {
  const entries: Buffer[] = [];
  const miniSectors: Buffer[] = [];
  const sectors: Buffer[] = [];
  const miniTable: number[] = [];
  const table: number[] = [];
  const store = (data: Buffer): number => allocate(data, 512, sectors, table);
  function add(name: string, content: Buffer | Tree, sibling: number): number {
    const entry = Buffer.alloc(128).fill(0xff, 68, 80);
    const index = entries.push(entry) - 1;
    entry.writeUInt16LE(entry.write(name, 'utf16le') + 2, 64);
    entry.writeUInt32LE(sibling, 72);
    entry[66] = Buffer.isBuffer(content) ? 2 : index === 0 ? 5 : 1;
    if (Buffer.isBuffer(content)) {
      const isSmall = content.length < 4_096;
      entry.writeUInt32LE(isSmall ? allocate(content, 64, miniSectors, miniTable) : store(content), 116);
      entry.writeUInt32LE(content.length, 120);
    } else
      entry.writeUInt32LE(
        Object.entries(content).reduce((next, [key, value]) => add(key, value, next), NONE),
        76,
      );
    return index;
  }
  add('Root Entry', tree, NONE);
  const toBytes = (numbers: number[]): Buffer => Buffer.from(Uint32Array.from(numbers).buffer);
  entries[0]!.writeUInt32LE(store(Buffer.concat(miniSectors)), 116);
  const header = Buffer.alloc(512).fill(0xff, 68);
  header.write('d0cf11e0a1b11ae1', 'hex');
  header.writeUInt16LE(9, 30);
  header.writeUInt32LE(1, 44);
  header.writeUInt32LE(store(Buffer.concat(entries)), 48);
  header.writeUInt32LE(store(toBytes(miniTable)), 60);
  header.writeUInt32LE(store(toBytes(table)), 76);
  return Buffer.concat([header, ...sectors]);
}
