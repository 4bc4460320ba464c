/** Reads the names and the content of the files in ZIP, tar and gzip archives. */
import { gunzipSync, type ZlibOptions } from 'node:zlib';
import { sniffMediaType } from './file-type.ts';
import { decodePlainText } from './plain-text.ts';
import { type ReaderContext, tryRead, UnreadableError } from './reader-context.ts';
import { IGNORED_ENTRY, listZipEntries, readZipComment } from './zip-archive.ts';

export async function readZip(bytes: Buffer, context: ReaderContext): Promise<void> {
  for (const entry of await listZipEntries(bytes))
    await tryRead(context, async () => {
      context.write(`${entry.name}\n`);
      if (entry.comment !== '') context.write(`${entry.comment}\n`);
      if (entry.isNameGarbled && !context.filesOnly) context.reportUnreadable('unsupported');
      await readEntry(entry.name, await entry.content(context), context);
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

/** What `gunzipSync` returns with the option `info`. */
interface GunzipResult {
  readonly buffer: Buffer;
  readonly engine: { readonly bytesWritten: number };
}

/** Some senders of DMARC reports append line breaks to the file. */
export function readGzip(bytes: Buffer, context: ReaderContext): Promise<void> {
  const end = bytes.findLastIndex((byte) => byte !== 0x0d && byte !== 0x0a) + 1;
  function gunzip(packed: Buffer, options: ZlibOptions): Buffer {
    const { buffer, engine } = gunzipSync(packed, { ...options, info: true }) as unknown as GunzipResult;
    // Node.js stops at a zero byte after a member, whatever follows it.
    if (packed.subarray(engine.bytesWritten).some((byte) => byte !== 0)) context.reportUnreadable('damaged');
    return buffer;
  }
  return context.readFile(decompressWithinLimit(gunzip, bytes.subarray(0, end), context));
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

/** POSIX pax, "ustar Interchange Format". The entries that hold long names are text. */
export async function readTar(bytes: Buffer, context: ReaderContext): Promise<void> {
  for (let at = 0; at < bytes.length; ) {
    const header = bytes.subarray(at, at + TAR_BLOCK_BYTES);
    at += TAR_BLOCK_BYTES;
    if (header.every((octet) => octet === 0)) continue;
    const size = Number.parseInt(header.toString('latin1', 124, 136), 8); // The size field is octal.
    if (!(size >= 0 && at + size <= bytes.length)) throw new UnreadableError('damaged');
    if (!hasValidChecksum(header)) context.reportUnreadable('damaged');
    const name = decodePlainText(header.subarray(0, Math.min(100, header.indexOf(0))));
    const content = bytes.subarray(at, at + size);
    context.write(`${name}\n`);
    const typeFlag = header.toString('latin1', 156, 157);
    const isExtendedHeader = /[xgLK]/.test(typeFlag);
    if (isExtendedHeader) context.write(`${content.toString()}\n`);
    else if (size > 0) await readEntry(name, content, context);
    const end = at + Math.ceil(size / TAR_BLOCK_BYTES) * TAR_BLOCK_BYTES;
    const padding = bytes.subarray(at + size, end);
    if (padding.some((octet) => octet !== 0)) context.reportUnreadable('damaged');
    at = end;
  }
}
