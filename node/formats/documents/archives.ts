/** Reads the names and the content of the files in ZIP and tar archives. */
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

const TAR_BLOCK_BYTES = 512;
/** The start and end of each field in a tar header. */
const TAR_FIELD = {
  name: [0, 100],
  size: [124, 136],
  checksum: [148, 156],
  typeFlag: [156, 157],
  magic: [257, 263],
  prefix: [345, 500],
} as const;

/** The sum of the header's bytes, with spaces in place of the checksum. Some old programs add signed bytes. */
function hasValidChecksum(header: Buffer): boolean {
  const stored = Number.parseInt(header.toString('latin1', ...TAR_FIELD.checksum), 8);
  const summed = Buffer.from(header).fill(' ', ...TAR_FIELD.checksum);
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
  const name = decodeTarField(header.subarray(...TAR_FIELD.name));
  const isUstar = header.toString('latin1', ...TAR_FIELD.magic) === 'ustar\0';
  const prefix = isUstar ? decodeTarField(header.subarray(...TAR_FIELD.prefix)) : '';
  return prefix === '' ? name : `${prefix}/${name}`;
}

/** POSIX pax, "ustar Interchange Format". The entries that hold long names are text. */
export async function readTar(bytes: Buffer, context: ReaderContext): Promise<void> {
  for (let offset = 0; offset < bytes.length;) {
    const header = bytes.subarray(offset, offset + TAR_BLOCK_BYTES);
    offset += TAR_BLOCK_BYTES;
    if (header.every((byte) => byte === 0)) continue;
    const size = Number.parseInt(header.toString('latin1', ...TAR_FIELD.size), 8); // The size field is octal.
    if (!(size >= 0 && offset + size <= bytes.length)) throw new UnreadableError('damaged');
    if (!hasValidChecksum(header)) context.reportUnreadable('damaged');
    const name = readTarPath(header);
    const content = bytes.subarray(offset, offset + size);
    context.write(`${name}\n`);
    const typeFlag = header.toString('latin1', ...TAR_FIELD.typeFlag);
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
