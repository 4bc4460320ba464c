/** Writes a ZIP file without compression. Each character of a name is one byte. */
import { crc32 } from 'node:zlib';

const latin1 = (text: string): Buffer => Buffer.from(text, 'latin1');
const uint16 = (...values: number[]): Buffer => Buffer.from(Uint16Array.from(values).buffer);
const uint32 = (...values: number[]): Buffer => Buffer.from(Uint32Array.from(values).buffer);
const join = (...parts: Buffer[]): Buffer => Buffer.concat(parts);

export function zip(files: Record<string, Buffer>, comment = ''): Buffer {
  let entries: Buffer = Buffer.alloc(0);
  const directory: Buffer[] = [];
  for (const [name, data] of Object.entries(files)) {
    const fields = join(
      uint16(20, 0, 0, 0, 0),
      uint32(crc32(data), data.length, data.length),
      uint16(name.length, 0),
    );
    directory.push(
      join(latin1('PK\x01\x02\0\0'), fields, uint16(0, 0, 0), uint32(0, entries.length), latin1(name)),
    );
    entries = join(entries, latin1('PK\x03\x04'), fields, latin1(name), data);
  }
  const counts = uint16(0, 0, directory.length, directory.length);
  const sizes = join(uint32(join(...directory).length, entries.length), uint16(comment.length));
  return join(entries, ...directory, latin1('PK\x05\x06'), counts, sizes, latin1(comment));
}
