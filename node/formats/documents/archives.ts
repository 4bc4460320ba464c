/** Reads the names and the content of the files in ZIP, tar and gzip archives. */
import { gunzipSync, inflateRawSync, type ZlibOptions } from 'node:zlib';
import { ByteCursor } from '#domain/formats/tnef/byte-cursor.ts';
import { sniffMediaType } from './file-type.ts';
import { decodePlainText } from './plain-text.ts';
import { type ReaderContext, tryRead, UnreadableError } from './reader-context.ts';
import { IGNORED_ENTRY, listZipEntries, readZipComment } from './zip-archive.ts';

export async function readZip(bytes: Buffer, context: ReaderContext): Promise<void> {
  for (const entry of await listZipEntries(bytes, context))
    await tryRead(context, async () => {
      context.write(`${entry.name}\n`);
      if (entry.comment !== '') context.write(`${entry.comment}\n`);
      if (entry.isNameGarbled && !context.filesOnly) context.reportUnreadable('unsupported');
      await readEntry(entry.name, await entry.content(), context);
    });
  context.write(readZipComment(bytes));
}

/** A metadata file is skipped only if both its name and its content identify it as one. */
async function readEntry(name: string, content: Buffer, context: ReaderContext): Promise<void> {
  const type = sniffMediaType(content);
  const isThumbnails = /(?:^|\/)Thumbs\.db$/i.test(name) && content.includes('Catalog', 0, 'utf16le');
  const isMetadata = IGNORED_ENTRY.test(name) && (type === 'application/x-apple-metadata' || isThumbnails);
  if (!isMetadata) await context.readFile(content);
}

/** Decompresses data of an unknown size, within the limit. */
export function decompressWithinLimit(
  decompress: (bytes: Buffer, options: ZlibOptions) => Buffer,
  bytes: Buffer,
  context: ReaderContext,
): Buffer {
  try {
    const content = decompress(bytes, { maxOutputLength: Math.max(1, context.unpackedBytesLeft()) });
    context.reserveUnpackedBytes(content.length);
    return content;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ERR_BUFFER_TOO_LARGE') throw error;
    context.reserveUnpackedBytes(context.unpackedBytesLeft()); // Use up the budget, so that another bomb costs no more time.
    throw new UnreadableError('too-large');
  }
}

/** What zlib returns with the option `info`. */
interface ZlibResult {
  readonly buffer: Buffer;
  readonly engine: { readonly bytesWritten: number };
}

const GZIP_FLAG = { headerChecksum: 2, extra: 4, name: 8, comment: 16 };
const GZIP_TRAILER_BYTES = 8;

/** RFC 1952 §2.3. */
function skipGzipHeader(member: Buffer): Buffer {
  const input = new ByteCursor(member);
  const flags = input.take(10).readUInt8(3);
  if (flags & GZIP_FLAG.extra) input.take(input.u16());
  if (flags & GZIP_FLAG.name) input.take(input.rest().indexOf(0) + 1);
  if (flags & GZIP_FLAG.comment) input.take(input.rest().indexOf(0) + 1);
  if (flags & GZIP_FLAG.headerChecksum) input.u16();
  return input.rest();
}

/** Ignores the checksums and sizes. `gunzipSync` returns nothing if one of them is wrong. */
function gunzipUnchecked(bytes: Buffer, context: ReaderContext): Buffer {
  const members: Buffer[] = [];
  let rest = bytes;
  function inflateMember(packed: Buffer, options: ZlibOptions): Buffer {
    const { buffer, engine } = inflateRawSync(packed, { ...options, info: true }) as unknown as ZlibResult;
    rest = packed.subarray(engine.bytesWritten + GZIP_TRAILER_BYTES);
    return Buffer.from(buffer); // Otherwise each tiny member would retain a whole output chunk.
  }
  while (rest.toString('latin1', 0, 2) === '\x1f\x8b')
    members.push(decompressWithinLimit(inflateMember, skipGzipHeader(rest), context));
  return Buffer.concat(members);
}

/** Some senders of DMARC reports append line breaks to the file. */
export function readGzip(bytes: Buffer, context: ReaderContext): Promise<void> {
  const end = bytes.findLastIndex((byte) => byte !== 0x0d && byte !== 0x0a) + 1;
  function gunzip(packed: Buffer, options: ZlibOptions): Buffer {
    const { buffer, engine } = gunzipSync(packed, { ...options, info: true }) as unknown as ZlibResult;
    // Node.js stops at a zero byte after a member, whatever follows it.
    if (packed.subarray(engine.bytesWritten).some((byte) => byte !== 0)) context.reportUnreadable('damaged');
    return buffer;
  }
  let content: Buffer;
  try {
    content = decompressWithinLimit(gunzip, bytes.subarray(0, end), context);
  } catch (error) {
    if (error instanceof UnreadableError) throw error;
    context.reportUnreadable('damaged');
    content = gunzipUnchecked(bytes, context);
  }
  return context.readFile(content);
}

const TAR_BLOCK_BYTES = 512;

/** The sum of the header's bytes, with spaces in place of the checksum. Some old programs add signed bytes. */
function hasValidChecksum(header: Buffer): boolean {
  const stored = Number.parseInt(header.toString('latin1', 148, 156), 8);
  const summed = Buffer.from(header).fill(' ', 148, 156);
  return (
    summed.reduce((sum, byte) => sum + byte, 0) === stored ||
    Int8Array.from(summed).reduce((sum, byte) => sum + byte, 0) === stored
  );
}

function decodeTarField(field: Buffer): string {
  const end = field.indexOf(0);
  return decodePlainText(end === -1 ? field : field.subarray(0, end));
}

/** ustar splits a long path into a prefix and a name. The GNU format has other fields in place of the prefix. */
function readTarPath(header: Buffer): string {
  const name = decodeTarField(header.subarray(0, 100));
  const isUstar = header.toString('latin1', 257, 263) === 'ustar\0';
  const prefix = isUstar ? decodeTarField(header.subarray(345, 500)) : '';
  return prefix === '' ? name : `${prefix}/${name}`;
}

/** POSIX pax, "ustar Interchange Format". The entries that hold long names are text. */
export async function readTar(bytes: Buffer, context: ReaderContext): Promise<void> {
  for (let offset = 0; offset < bytes.length; ) {
    const header = bytes.subarray(offset, offset + TAR_BLOCK_BYTES);
    offset += TAR_BLOCK_BYTES;
    if (header.every((byte) => byte === 0)) continue;
    const size = Number.parseInt(header.toString('latin1', 124, 136), 8); // The size field is octal.
    if (!(size >= 0 && offset + size <= bytes.length)) throw new UnreadableError('damaged');
    if (!hasValidChecksum(header)) context.reportUnreadable('damaged');
    const name = readTarPath(header);
    const content = bytes.subarray(offset, offset + size);
    context.write(`${name}\n`);
    const typeFlag = header.toString('latin1', 156, 157);
    // `x` and `g` are pax headers; `L` and `K` are GNU long names and link targets.
    const isExtendedHeader = /[xgLK]/.test(typeFlag);
    if (isExtendedHeader) context.write(`${content.toString()}\n`);
    else if (size > 0) await readEntry(name, content, context);
    const end = offset + Math.ceil(size / TAR_BLOCK_BYTES) * TAR_BLOCK_BYTES;
    const padding = bytes.subarray(offset + size, end);
    if (padding.some((byte) => byte !== 0)) context.reportUnreadable('damaged');
    offset = end;
  }
}
