/** Reads the title, keywords and custom properties of an Office 97–2003 document ([MS-OLEPS]). */
import { decodeCodePage, WESTERN_CODE_PAGE } from '#domain/formats/tnef/code-page.ts';
import { readOleStream, type Storage } from './compound-file.ts';
import { formatProperty } from './form-field.ts';
import type { ReaderContext } from './reader-context.ts';

const STREAMS = ['\x05summaryinformation', '\x05documentsummaryinformation'];
const SET_COUNT_OFFSET = 24;
/** Where the offsets of the standard set and of the custom set are (§2.21). */
const SET_OFFSETS = [44, 64];
const SET_HEADER_BYTES = 8;
const ENTRY_BYTES = 8;

// Property ids.
const DICTIONARY = 0;
const CODE_PAGE = 1;

// Value types.
const INTEGER = 0x03;
const NARROW_STRING = 0x1e;
const WIDE_STRING = 0x1f;

const UTF_16 = 1200;

/** Office opens a document whose properties are cut off, so they end where the data does. */
const readUint = (data: Buffer, offset: number): number =>
  offset + 4 <= data.length ? data.readUInt32LE(offset) : 0;

const decode = (bytes: Buffer, codePage: number): string =>
  (codePage === UTF_16 ? bytes.toString('utf16le') : decodeCodePage(codePage, bytes)).split('\0', 1)[0]!;

export function readDocumentProperties(storage: Storage, context: ReaderContext): void {
  if (context.filesOnly) return;
  for (const name of STREAMS) {
    const stream = readOleStream(storage, name);
    for (const offset of SET_OFFSETS.slice(0, readUint(stream, SET_COUNT_OFFSET)))
      readPropertySet(stream.subarray(readUint(stream, offset)), context);
  }
}

function readPropertySet(set: Buffer, context: ReaderContext): void {
  const values = locateValues(set);
  const declaredCodePage = readUint(values.get(CODE_PAGE) ?? Buffer.alloc(0), 4) & 0xff_ff;
  const codePage = declaredCodePage || WESTERN_CODE_PAGE;
  const names = readDictionary(values.get(DICTIONARY) ?? Buffer.alloc(0), codePage);
  for (const [id, value] of values) {
    if (id === DICTIONARY) continue;
    // §2.15: the type, then an integer, or the length of a string and its characters.
    const type = readUint(value, 0);
    if (type === INTEGER && names.has(id)) {
      context.writeAuxiliary(formatProperty([names.get(id)], String(readUint(value, 4))));
    } else if (type === NARROW_STRING || type === WIDE_STRING) {
      const isWide = type === WIDE_STRING;
      const bytes = value.subarray(8, 8 + readUint(value, 4) * (isWide ? 2 : 1));
      context.reserveUnpackedBytes(bytes.length); // Properties may overlap.
      context.writeAuxiliary(formatProperty([names.get(id)], decode(bytes, isWide ? UTF_16 : codePage)));
    }
  }
}

/** §2.20: a size and a count, then an id and an offset for each property. Maps each id to the bytes from its offset on. */
function locateValues(set: Buffer): Map<number, Buffer> {
  const values = new Map<number, Buffer>();
  const entriesEnd = Math.min(set.length, SET_HEADER_BYTES + ENTRY_BYTES * readUint(set, 4));
  for (let offset = SET_HEADER_BYTES; offset < entriesEnd; offset += ENTRY_BYTES)
    values.set(readUint(set, offset), set.subarray(readUint(set, offset + 4)));
  return values;
}

/** §2.17: the names of custom properties. */
function readDictionary(data: Buffer, codePage: number): Map<number, string> {
  const names = new Map<number, string>();
  let offset = 4;
  for (let remaining = readUint(data, 0); remaining > 0 && offset < data.length; remaining -= 1) {
    const length = readUint(data, offset + 4);
    const end = offset + 8 + (codePage === UTF_16 ? 4 * Math.ceil(length / 2) : length);
    names.set(readUint(data, offset), decode(data.subarray(offset + 8, end), codePage));
    offset = end;
  }
  return names;
}
