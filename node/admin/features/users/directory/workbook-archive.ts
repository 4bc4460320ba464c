/** Opens the ZIP archive of an Excel workbook, and parses its XML parts as streams. */

import { crc32 } from 'node:zlib';
import { type Entry, fromBufferPromise } from 'yauzl';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { type RefusalText, refusalText } from '#node/admin/server/api/refusal-text.ts';
import { createXmlParser, type XmlHandler } from '#node/formats/documents/xml-parser.ts';

const PART_BYTES_MAX = 200 * 1024 * 1024; // Unpacked. A sheet of 100,000 rows and 40 columns has about 150 MB.
const PARTS_MAX = 10_000;

export const unreadableError = (problem: RefusalText): AdminRefusal =>
  new AdminRefusal('malformed', 'tables.unreadableWorkbook', { problem });

export function throwUnreadable(error: unknown): never {
  throw error instanceof AdminRefusal ? error : unreadableError(refusalText('tables.workbook.damaged'));
}

/** Parses a part of the archive, pausing after each chunk. */
export type ParsePart = (path: string, handler: XmlHandler) => AsyncGenerator<void>;

export async function openArchive(bytes: Uint8Array): Promise<ParsePart> {
  const archive = await fromBufferPromise(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length), {
    lazyEntries: true,
  });
  if (archive.entryCount > PARTS_MAX) throw unreadableError(refusalText('tables.workbook.tooManyParts'));
  const parts = new Map<string, Entry>();
  for await (const entry of archive.eachEntry()) parts.set(entry.fileName.toLowerCase(), entry);
  if (!parts.has('xl/workbook.xml')) throw new AdminRefusal('malformed', 'tables.notWorkbook');
  return async function* (path, handler) {
    const entry = parts.get(path.toLowerCase());
    if (!entry) throw unreadableError(refusalText('tables.workbook.partMissing'));
    // Unpacking stops at the declared size, so a part gains nothing by understating it.
    if (entry.uncompressedSize > PART_BYTES_MAX)
      throw unreadableError(refusalText('tables.workbook.tooLarge'));
    const parser = createXmlParser(handler);
    const decoder = new TextDecoder();
    let checksum = 0;
    try {
      for await (const chunk of await archive.openReadStreamPromise(entry)) {
        checksum = crc32(chunk, checksum);
        parser.write(decoder.decode(chunk, { stream: true }));
        yield;
      }
    } catch (error) {
      throwUnreadable(error);
    }
    if (checksum !== entry.crc32) throw unreadableError(refusalText('tables.workbook.damaged'));
  };
}
