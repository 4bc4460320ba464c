/** Opens an uploaded CSV, xlsx or LDIF file as a stream of rows, so that it is never in memory unpacked. */
import { createHash } from 'node:crypto';
import { buffer } from 'node:stream/consumers';
import { createGunzip } from 'node:zlib';
import { detectTextEncoding } from '#domain/kernel/text/decode-text.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import {
  createCsvReader,
  createSpreadsheetDecoder,
  type TableRow,
} from '#node/admin/server/api/read-table.ts';
import type { Warn } from './import-warnings.ts';
import { createLdifReader, isLdif } from './ldif-rows.ts';
import type { SheetTest } from './workbook-rows.ts';

const FILE_BYTES_MAX = 100 * 1024 * 1024; // Enough for 100,000 users with twenty groups each.
const BLOCK_BYTES = 64 * 1024;
const ZIP_SIGNATURE = [0x50, 0x4b, 0x03]; // .xlsx
const OLE_SIGNATURE = [0xd0, 0xcf, 0x11]; // .xls
const GZIP_SIGNATURE = [0x1f, 0x8b];

const hasSignature = (bytes: Uint8Array, signature: readonly number[]): boolean =>
  signature.every((byte, index) => bytes[index] === byte);

export interface TableSource {
  readonly format: 'csv' | 'xlsx' | 'ldif';
  readonly sheets: readonly string[];
  readonly sheet: string | null;
  /** Reads the file from its beginning. The header is a row like any other. */
  rows(warn: Warn): AsyncIterable<readonly TableRow[]>;
  /** Final once all rows have been read. */
  encoding(): { readonly encoding: string; readonly isAssumed: boolean };
}

/** `encoding` applies to a text file that is not Unicode. */
export async function openTable(
  { bytes, encoding, sheet = null }: { bytes: Uint8Array; encoding: string | null; sheet?: string | null },
  isList: SheetTest,
  warn: Warn,
): Promise<TableSource> {
  const firstChunk = await firstItem(readChunks(bytes), new Uint8Array());
  if (hasSignature(firstChunk, ZIP_SIGNATURE)) {
    const { openWorkbook } = await import('./workbook-rows.ts');
    const workbook = await openWorkbook(await buffer(readChunks(bytes)), sheet, isList, warn);
    return { ...workbook, format: 'xlsx', encoding: () => ({ encoding: 'utf-8', isAssumed: false }) };
  }
  if (hasSignature(firstChunk, OLE_SIGNATURE)) throw new AdminRefusal('malformed', 'tables.oldWorkbook');
  let decoded = { encoding: 'utf-8', isAssumed: false };
  async function* decodeBlocks(): AsyncGenerator<string> {
    const decode = createSpreadsheetDecoder(encoding);
    for await (const block of chunkByLines(readChunks(bytes), detectTextEncoding(firstChunk))) {
      const { text, ...detected } = decode(block);
      decoded = detected;
      yield text;
    }
  }
  async function* parseRows(read: (text: string, isLast: boolean) => TableRow[]): AsyncGenerator<TableRow[]> {
    for await (const text of decodeBlocks()) yield read(text, false);
    yield read('', true);
  }
  const common = { sheets: [], sheet: null, encoding: () => decoded };
  if (!isLdif(await firstItem(decodeBlocks(), '')))
    return { ...common, format: 'csv', rows: () => parseRows(createCsvReader({ skipLeadingSpaces: true })) };
  // The columns are known only after the last entry.
  const titles: string[] = [];
  for await (const _ of parseRows(createLdifReader(titles, warn))) {
    // This pass only collects the titles.
  }
  async function* rows(): AsyncGenerator<TableRow[]> {
    yield [{ line: 0, cells: titles }];
    yield* parseRows(createLdifReader(titles, () => {}));
  }
  return { ...common, format: 'ldif', rows };
}

/** The SHA-256 digest of the file as it was before the upload compressed it. */
export async function fileDigest(bytes: Uint8Array): Promise<string> {
  const digest = createHash('sha256');
  for await (const chunk of readChunks(bytes)) digest.update(chunk);
  return digest.digest('hex');
}

async function firstItem<T>(items: AsyncIterable<T>, fallback: T): Promise<T> {
  for await (const item of items) return item;
  return fallback;
}

/** The UI and the command line compress uploads, which makes a user list twenty times smaller. */
async function* readChunks(input: Uint8Array): AsyncGenerator<Uint8Array> {
  if (!hasSignature(input, GZIP_SIGNATURE)) {
    for (let offset = 0; offset < input.length; offset += BLOCK_BYTES)
      yield input.subarray(offset, offset + BLOCK_BYTES);
    return;
  }
  let size = 0;
  try {
    for await (const chunk of createGunzip({ chunkSize: BLOCK_BYTES }).end(input)) {
      size += chunk.length;
      if (size > FILE_BYTES_MAX) break;
      yield chunk;
    }
  } catch {
    throw new AdminRefusal('malformed', 'tables.damagedArchive');
  }
  if (size > FILE_BYTES_MAX) throw new AdminRefusal('malformed', 'tables.tooLarge');
}

const LINE_FEEDS = { 'utf-8': [0x0a], 'utf-16le': [0x0a, 0], 'utf-16be': [0, 0x0a] };

/** Cuts after line feeds, so that no character is split. */
async function* chunkByLines(
  chunks: AsyncIterable<Uint8Array>,
  encoding: keyof typeof LINE_FEEDS,
): AsyncGenerator<Uint8Array> {
  const lineFeed = Buffer.from(LINE_FEEDS[encoding]);
  let pending: Uint8Array[] = [];
  let size = 0;
  for await (const chunk of chunks) {
    const lineFeedIndex = Buffer.from(chunk.buffer, chunk.byteOffset, chunk.length).lastIndexOf(lineFeed);
    const end = lineFeedIndex + lineFeed.length;
    if (lineFeedIndex >= 0 && (size + end) % lineFeed.length === 0) {
      yield Buffer.concat([...pending, chunk.subarray(0, end)]);
      pending = [chunk.subarray(end)];
      size = chunk.length - end;
    } else {
      pending.push(chunk);
      size += chunk.length;
    }
  }
  if (size > 0) yield Buffer.concat(pending);
}
