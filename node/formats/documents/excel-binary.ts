/** Reads an Excel 97–2003 workbook ([MS-XLS]). */
import { readOleStream, type Storage } from './compound-file.ts';
import { createStringReader } from './excel-strings.ts';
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
const RECORD_HEADER_BYTES = 4;
const VALUE_OFFSET = 6;
const SHEET_ROWS = 0x1_00_00;

/** Yields the type of each record, with its data and that of the records that continue it. */
function* readRecords(stream: Buffer): Generator<[number, Buffer[]]> {
  for (let position = 0; position + RECORD_HEADER_BYTES <= stream.length;) {
    const type = stream.readUInt16LE(position);
    const chunks: Buffer[] = [];
    do {
      const end = position + RECORD_HEADER_BYTES + stream.readUInt16LE(position + 2);
      chunks.push(stream.subarray(position + RECORD_HEADER_BYTES, end));
      position = end;
    } while (position + RECORD_HEADER_BYTES <= stream.length && stream.readUInt16LE(position) === CONTINUE);
    yield [type, chunks];
  }
}

/** §2.5.217: an integer or the first bits of a double, perhaps multiplied by 100. */
function readRkNumber(data: Buffer, position: number): number {
  const packed = data.readInt32LE(position);
  const double = Buffer.alloc(8);
  double.writeInt32LE(packed & ~3, 4);
  return (packed & 2 ? packed >> 2 : double.readDoubleLE()) / (packed & 1 ? 100 : 1);
}

/** §2.4.95: the titles and texts of the prompt and of the error message. A single NUL stands for none. */
function readValidationMessages(chunks: readonly Buffer[]): string[] {
  const next = createStringReader(chunks, 4);
  return Array.from({ length: 4 }, () => next()).filter((message) => message !== '\0');
}

/** The text of a record that is not a cell: sheet names, headers and footers, text boxes, chart labels and prompts. */
function readAuxiliaryText(type: number, chunks: readonly Buffer[]): string[] {
  const data = chunks[0]!;
  switch (type) {
    case SHEET:
      return [createStringReader(chunks, 7)(data[6])];
    case HEADER:
    case FOOTER:
      return data.length > 2
        ? [createStringReader(chunks, 0)().replace(/&(?:"[^"]*"|\d{1,2}|[A-Z])/g, ' ')]
        : [];
    case TEXT_OBJECT:
      return chunks.length > 1 ? [createStringReader(chunks.slice(1), 0)(data.readUInt16LE(10))] : [];
    case CHART_TEXT:
      return data.length > 4 ? [createStringReader(chunks, 3)(data[2])] : [];
    case VALIDATION:
      return readValidationMessages(chunks);
    default:
      return [];
  }
}

/**
 * Writes the text of cells, and keeps the shared strings and number formats that they refer to. A cell's record begins with its
 * row, column and format, of two bytes each, and its value follows.
 */
class CellReader {
  readonly #writeCell: ReturnType<typeof createCellWriter>;
  readonly #strings: string[] = [];
  readonly #formatCodes = new Map<number, string>();
  readonly #formats: NumberFormat[] = [];
  #is1904 = false;
  /** The last formula whose result is not a number. A text result follows in a STRING record. */
  #formula: Buffer = Buffer.alloc(6);
  /** The substreams that have ended, which is also the number of the current sheet. */
  sheet = 0;

  constructor(context: ReaderContext) {
    this.#writeCell = createCellWriter(context);
  }

  /** Ignores records that have nothing to do with cells. */
  read(type: number, chunks: readonly Buffer[]): void {
    const data = chunks[0]!;
    switch (type) {
      case END:
        this.sheet += 1;
        break;
      case FORMAT:
        this.#formatCodes.set(data.readUInt16LE(0), createStringReader(chunks, 2)());
        break;
      case XF: {
        const id = data.readUInt16LE(2);
        this.#formats.push(createNumberFormat(id, this.#formatCodes.get(id), this.#is1904));
        break;
      }
      case DATE_1904:
        this.#is1904 = data[0] === 1;
        break;
      case SST: {
        const next = createStringReader(chunks, 8);
        for (let remaining = data.readUInt32LE(4); remaining > 0; remaining -= 1) this.#strings.push(next());
        break;
      }
      case LABEL_SST:
        this.#addCell(data, this.#strings[data.readUInt32LE(VALUE_OFFSET)] ?? '');
        break;
      case LABEL:
      case RICH_LABEL:
        this.#addCell(data, createStringReader(chunks, VALUE_OFFSET)());
        break;
      case NUMBER:
        this.#addNumberCell(data, data.readDoubleLE(VALUE_OFFSET));
        break;
      case RK:
      case MUL_RK:
        for (let position = 6; position + 4 <= data.length; position += 6)
          this.#addNumberCell(data, readRkNumber(data, position), position / 6 - 1);
        break;
      case FORMULA:
        if (data.readUInt16LE(12) === 0xff_ff) this.#formula = data;
        else this.#addNumberCell(data, data.readDoubleLE(VALUE_OFFSET));
        break;
      case STRING:
        this.#addCell(this.#formula, createStringReader(chunks, 0)());
        break;
    }
  }

  #addCell(data: Buffer, text: string, columnOffset = 0): void {
    this.#writeCell(
      this.sheet * SHEET_ROWS + data.readUInt16LE(0),
      data.readUInt16LE(2) + columnOffset,
      text,
    );
  }

  #addNumberCell(data: Buffer, value: number, columnOffset = 0): void {
    const format = this.#formats[data.readUInt16LE(4 + 6 * columnOffset)] ?? formatPlainNumber;
    this.#addCell(data, format(String(value)), columnOffset);
  }
}

export async function readExcelBinary(storage: Storage, context: ReaderContext): Promise<void> {
  const stream = readOleStream(storage, 'workbook');
  if (stream.readUInt16LE(0) !== BEGIN || stream.readUInt16LE(4) !== BIFF_8)
    throw new UnreadableError('unsupported');
  const cells = new CellReader(context);
  const extraText: string[] = [];
  const pictureStore: Buffer[][] = [];
  const drawings: Buffer[][] = [];
  let substreams = 0;
  for (const [type, chunks] of readRecords(stream)) {
    if (type === FILE_PASS) throw new UnreadableError('encrypted');
    if (type === BEGIN) substreams += 1;
    else if (type === DRAWING_GROUP) pictureStore.push(chunks);
    else if (type === DRAWING) drawings.push(chunks);
    else if (type === OBJECT) drawings.push(chunks.slice(1)); // A long drawing continues after its objects.
    cells.read(type, chunks);
    extraText.push(...readAuxiliaryText(type, chunks));
  }
  // After a record with a wrong length, the records that follow are not found, and neither is the end.
  if (cells.sheet < substreams) context.reportUnreadable('damaged');
  context.writeAuxiliary(`\n${extraText.join('\n')}\n`);
  await readShapeText(Buffer.concat(drawings.flat()), context);
  readOfficeArt(Buffer.concat(pictureStore.flat()), context);
}
