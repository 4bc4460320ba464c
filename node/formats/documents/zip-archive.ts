/** Opens a ZIP file in memory and unpacks its entries. */
import { buffer } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { crc32, inflateRaw } from 'node:zlib';
import { type Entry, fromBufferPromise, getFileNameLowLevel, type ZipFile } from 'yauzl';
import { asBuffer } from '#domain/formats/mime/text.ts';
import { findArchiveOffset } from './file-type.ts';
import { decodePlainText, isMisdecoded } from './plain-text.ts';
import { type ReaderContext, UnreadableError } from './reader-context.ts';

const STORED = 0;
const DEFLATED = 8;
const UNICODE_PATH = 0x70_75;
const ENTRIES_MAX = 20_000;
const END_RECORD_BYTES = 22;

/** Folders, and metadata files added by Windows and macOS. */
export const IGNORED_ENTRY = /\/$|(?:^|\/)(?:__MACOSX\/|\._|\.DS_Store$|Thumbs\.db$|desktop\.ini$)/i;

type ZipContext = Pick<ReaderContext, 'reserveUnpackedBytes' | 'reportUnreadable'>;

interface PackedEntry {
  readonly bytes: Buffer;
  readonly compressionMethod: number;
  readonly crc32: number | null;
}

export interface ZipEntry {
  readonly name: string;
  /** The name is in a code page of another script, which the archive does not declare. */
  readonly isNameGarbled: boolean;
  readonly comment: string;
  readonly sizeBytes: number;
  /** Throws UnreadableError. A wrong checksum is only reported. */
  content(): Promise<Buffer>;
}

export const openZip = (zip: Uint8Array): Promise<ZipFile> =>
  fromBufferPromise(asBuffer(zip), { lazyEntries: true, decodeStrings: false });

/** Programs that write UTF-8 names often omit the flag. Other names use the DOS code page, as the format specifies. */
export function entryName({ generalPurposeBitFlag, fileNameRaw, extraFields }: Entry): string {
  try {
    return new TextDecoder('utf-8', { fatal: true }).decode(fileNameRaw).replaceAll('\\', '/');
  } catch {
    return getFileNameLowLevel(generalPurposeBitFlag, fileNameRaw, extraFields, false);
  }
}

const isNameGarbled = ({ fileNameRaw, extraFields }: Entry): boolean =>
  !extraFields.some(({ id }) => id === UNICODE_PATH) &&
  isMisdecoded(fileNameRaw, decodePlainText(fileNameRaw));

/** The comment of the whole archive. */
export function readZipComment(zip: Buffer): string {
  return decodePlainText(zip.subarray(zip.lastIndexOf('PK\x05\x06') + END_RECORD_BYTES)).replaceAll('\0', '');
}

export const canUnpack = ({ compressionMethod }: Pick<PackedEntry, 'compressionMethod'>): boolean =>
  compressionMethod === STORED || compressionMethod === DEFLATED;

/** Returns null if the result is not what the entry declares, so an entry gains nothing by understating its size. */
export async function unpackEntry(packed: PackedEntry, { uncompressedSize }: Entry): Promise<Buffer | null> {
  const { bytes, compressionMethod: method } = packed;
  const limit = { maxOutputLength: uncompressedSize + 1 };
  const content = method === STORED ? bytes : await promisify(inflateRaw)(bytes, limit).catch(() => null);
  if (content?.length !== uncompressedSize) return null;
  return packed.crc32 === null || packed.crc32 === crc32(content) ? content : null;
}

/** Web applications append line ends or zeros to the files that they send. */
function stripPadding(zip: Buffer): Buffer {
  const record = zip.lastIndexOf('PK\x05\x06');
  const end = record + END_RECORD_BYTES + zip.readUInt16LE(record + END_RECORD_BYTES - 2);
  return zip.subarray(end).every((byte) => byte <= 0x20) ? zip.subarray(0, end) : zip;
}

/** The entries that are not empty folders. Reports a damaged directory, and throws if none of it can be read. */
export function listZipEntries(file: Buffer, context: ZipContext): Promise<ZipEntry[]> {
  const offset = findArchiveOffset(file);
  // After leading bytes, offsets count from the start of the archive or from that of the file.
  return readEntries(file.subarray(offset), context).catch((error: unknown) => {
    if (offset === 0 || error instanceof UnreadableError) throw error;
    return readEntries(file, context);
  });
}

async function readEntries(zip: Buffer, context: ZipContext): Promise<ZipEntry[]> {
  const archive = await openZip(zip).catch(() => openZip(stripPadding(zip)));
  function hasNextEntry(): boolean {
    const position = Number(archive.readEntryCursor);
    return zip.toString('latin1', position, position + 4) === 'PK\x01\x02';
  }
  // Other programs list the whole directory, whatever the end record counts.
  const declaredCount = archive.entryCount;
  if (hasNextEntry()) archive.entryCount = ENTRIES_MAX + 1;
  const entries: ZipEntry[] = [];
  try {
    for await (const entry of archive.eachEntry()) {
      const name = entryName(entry);
      const sizeBytes = entry.uncompressedSize;
      if (sizeBytes > 0 || !name.endsWith('/'))
        entries.push({
          name,
          isNameGarbled: isNameGarbled(entry),
          comment: decodePlainText(entry.fileCommentRaw),
          sizeBytes,
          content: () => readContent(archive, entry, context),
        });
      if (!hasNextEntry()) break;
    }
  } catch (error) {
    const isEncrypted = /^strong encryption/.test((error as Error).message);
    if (entries.length === 0) throw isEncrypted ? new UnreadableError('encrypted') : error;
    context.reportUnreadable(isEncrypted ? 'encrypted' : 'damaged');
    return entries;
  }
  if (archive.entriesRead > ENTRIES_MAX) throw new UnreadableError('too-large');
  if (archive.entriesRead !== declaredCount) context.reportUnreadable('damaged');
  return entries;
}

async function readContent(archive: ZipFile, entry: Entry, context: ZipContext): Promise<Buffer> {
  if (entry.isEncrypted()) throw new UnreadableError('encrypted');
  if (!canUnpack(entry)) throw new UnreadableError('unsupported');
  context.reserveUnpackedBytes(Math.max(entry.uncompressedSize, entry.compressedSize));
  const bytes = await archive.openReadStreamPromise(entry, { decodeFileData: false }).then(buffer);
  const content = await unpackEntry({ ...entry, bytes, crc32: null }, entry);
  if (content === null) throw new UnreadableError('damaged');
  if (crc32(content) !== entry.crc32) context.reportUnreadable('damaged');
  return content;
}
