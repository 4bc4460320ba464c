/** Reads an Excel 97–2003 workbook ([MS-XLS]). */
import { readOleStream, type Storage } from './compound-file.ts';
import { createNumberFormat, formatPlainNumber, type NumberFormat } from './number-format.ts';
import { readOfficeArt } from './office-art.ts';
import { type ReaderContext, UnreadableError } from './reader-context.ts';
import { readShapeText } from './shape-text.ts';
import { createCellWriter } from './workbook-text.ts';

const FORMULA = 0x06;
const END = 0x0a;
const HEADER = 0x14;
const FOOTER = 0x15;
const DATE_1904 = 0x22;
const FILE_PASS = 0x2f;
const CONTINUE = 0x3c;
const OBJECT = 0x5d;
const SHEET = 0x85;
const MUL_RK = 0xbd;
const RICH_LABEL = 0xd6;
const XF = 0xe0;
const DRAWING_GROUP = 0xeb;
const DRAWING = 0xec;
const SST = 0xfc;
const LABEL_SST = 0xfd;
const TEXT_OBJECT = 0x1b6;
const VALIDATION = 0x1be;
const NUMBER = 0x203;
const LABEL = 0x204;
const STRING = 0x207;
const RK = 0x27e;
const FORMAT = 0x41e;
const BEGIN = 0x809;
const CHART_TEXT = 0x10_0d;
const BIFF_8 = 0x06_00;
/** The flags of a string (§2.5.293). */
const HAS_WIDE_CHARACTERS = 1;
const HAS_PHONETIC_DATA = 4;
const HAS_FORMATTING_RUNS = 8;

/** Yields the type of each record, with its data and that of the records that continue it. */
function* readRecords(stream: Buffer): Generator<[number, Buffer[]]> {
  for (let at = 0; at + 4 <= stream.length; ) {
    const type = stream.readUInt16LE(at);
    const chunks: Buffer[] = [];
    do {
      const end = at + 4 + stream.readUInt16LE(at + 2);
      chunks.push(stream.subarray(at + 4, end));
      at = end;
    } while (at + 4 <= stream.length && stream.readUInt16LE(at) === CONTINUE);
    yield [type, chunks];
  }
}

/** §2.5.293: where a string continues in the next record, a flag byte repeats its character width. */
function createStringReader(chunks: readonly Buffer[], start: number) {
  let index = 0;
  let at = start;
  function currentChunk(): Buffer {
    while (index < chunks.length && at >= chunks[index]!.length) at -= chunks[index++]!.length;
    if (index >= chunks.length) throw new UnreadableError('damaged');
    return chunks[index]!;
  }
  function readUint(sizeBytes: number): number {
    const value = currentChunk().readUIntLE(at, sizeBytes);
    at += sizeBytes;
    return value;
  }
  return (length = readUint(2)): string => {
    let flags = readUint(1);
    const trailingBytes =
      (flags & HAS_FORMATTING_RUNS ? 4 * readUint(2) : 0) + (flags & HAS_PHONETIC_DATA ? readUint(4) : 0);
    let text = '';
    while (text.length < length) {
      if (at >= chunks[index]!.length) flags = readUint(1);
      const octets = chunks[index]!.subarray(
        at,
        at + (length - text.length) * (flags & HAS_WIDE_CHARACTERS ? 2 : 1),
      );
      text += octets.toString(flags & HAS_WIDE_CHARACTERS ? 'utf16le' : 'latin1');
      at += octets.length;
    }
    at += trailingBytes;
    return text;
  };
}

/** §2.5.217: an integer or the first bits of a double, perhaps multiplied by 100. */
function readRkNumber(data: Buffer, at: number): number {
  const packed = data.readInt32LE(at);
  const double = Buffer.alloc(8);
  double.writeInt32LE(packed & ~3, 4);
  return (packed & 2 ? packed >> 2 : double.readDoubleLE()) / (packed & 1 ? 100 : 1);
}

/** §2.4.95: the titles and texts of the prompt and of the error message. A single NUL stands for none. */
function readValidationMessages(chunks: readonly Buffer[]): string[] {
  const next = createStringReader(chunks, 4);
  return Array.from({ length: 4 }, () => next()).filter((message) => message !== '\0');
}

export async function readExcelBinary(storage: Storage, context: ReaderContext): Promise<void> {
  const stream = readOleStream(storage, 'workbook');
  if (stream.readUInt16LE(0) !== BEGIN || stream.readUInt16LE(4) !== BIFF_8)
    throw new UnreadableError('unsupported');
  const strings: string[] = [];
  const extraText: string[] = [];
  const formatCodes = new Map<number, string>();
  const formats: NumberFormat[] = [];
  const pictureStore: Buffer[][] = [];
  const drawings: Buffer[][] = [];
  let is1904 = false;
  const writeCell = createCellWriter(context);
  let sheet = 0;
  let substreams = 0;
  let formula: Buffer = Buffer.alloc(6);
  const addCell = (data: Buffer, text: string, offset = 0): void =>
    writeCell(sheet * 0x1_00_00 + data.readUInt16LE(0), data.readUInt16LE(2) + offset, text);
  const addNumberCell = (data: Buffer, value: number, offset = 0): void =>
    addCell(data, (formats[data.readUInt16LE(4 + 6 * offset)] ?? formatPlainNumber)(String(value)), offset);

  for (const [type, chunks] of readRecords(stream)) {
    const data = chunks[0]!;
    if (type === FILE_PASS) throw new UnreadableError('encrypted');
    if (type === BEGIN) substreams += 1;
    else if (type === END) sheet += 1;
    else if (type === FORMAT) formatCodes.set(data.readUInt16LE(0), createStringReader(chunks, 2)());
    else if (type === XF)
      formats.push(createNumberFormat(data.readUInt16LE(2), formatCodes.get(data.readUInt16LE(2)), is1904));
    else if (type === DATE_1904) is1904 = data[0] === 1;
    else if (type === SST) {
      const next = createStringReader(chunks, 8);
      for (let remaining = data.readUInt32LE(4); remaining > 0; remaining -= 1) strings.push(next());
    } else if (type === LABEL_SST) addCell(data, strings[data.readUInt32LE(6)] ?? '');
    else if (type === LABEL || type === RICH_LABEL) addCell(data, createStringReader(chunks, 6)());
    else if (type === NUMBER) addNumberCell(data, data.readDoubleLE(6));
    else if (type === RK || type === MUL_RK)
      for (let at = 6; at + 4 <= data.length; at += 6)
        addNumberCell(data, readRkNumber(data, at), at / 6 - 1);
    else if (type === FORMULA && data.readUInt16LE(12) !== 0xff_ff) addNumberCell(data, data.readDoubleLE(6));
    else if (type === FORMULA) formula = data;
    else if (type === STRING) addCell(formula, createStringReader(chunks, 0)());
    else if (type === SHEET) extraText.push(createStringReader(chunks, 7)(data[6]));
    else if ((type === HEADER || type === FOOTER) && data.length > 2)
      extraText.push(createStringReader(chunks, 0)().replace(/&(?:"[^"]*"|\d{1,2}|[A-Z])/g, ' '));
    else if (type === TEXT_OBJECT && chunks.length > 1)
      extraText.push(createStringReader(chunks.slice(1), 0)(data.readUInt16LE(10)));
    else if (type === CHART_TEXT && data.length > 4) extraText.push(createStringReader(chunks, 3)(data[2]));
    else if (type === VALIDATION) extraText.push(...readValidationMessages(chunks));
    else if (type === DRAWING_GROUP) pictureStore.push(chunks);
    else if (type === DRAWING) drawings.push(chunks);
    else if (type === OBJECT) drawings.push(chunks.slice(1)); // A long drawing continues after its objects.
  }
  // After a record with a wrong length, the records that follow are not found, and neither is the end.
  if (sheet < substreams) context.reportUnreadable('damaged');
  context.writeAuxiliary(`\n${extraText.join('\n')}\n`);
  await readShapeText(Buffer.concat(drawings.flat()), context);
  readOfficeArt(Buffer.concat(pictureStore.flat()), context);
}
