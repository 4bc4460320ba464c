/**
 * Finds content that a virus scanner would silently skip: encrypted documents, members beyond its size limit, and
 * archives that cannot be unpacked. Call it only in the confined process.
 */
import { asBuffer } from '#domain/formats/mime/text.ts';
import { cmsKindFromPrefix } from '#domain/mail/structure/protection-kind.ts';
import type { UnreadableCause } from '#domain/policy/content/inspection.ts';
import { findArchiveOffset, isArchive, isMarkup } from '#node/formats/documents/file-type.ts';
import { readDocument } from '#node/formats/documents/read-document.ts';
import { isCalendarOrCard } from './embedded-files.ts';
import { FILE_BYTES_MAX } from './limits.ts';
import type { DocumentRequest, DocumentResult } from './port.ts';

const OFFICE_PACKAGE = /openxmlformats|macroenabled|opendocument/;
/** The sizes and offsets in local and central headers, which are all ones if ZIP64 replaces them (APPNOTE 4.3.7, 4.3.12). */
const ZIP64_FIELDS = [
  ['PK\x03\x04', [18, 22]],
  ['PK\x01\x02', [20, 24, 42]],
] as const;
const ZIP64_END = 'PK\x06\x06';

export async function checkFile(
  { bytes, limits }: DocumentRequest,
  memberBytesMax: number,
): Promise<DocumentResult> {
  const causes = new Set<UnreadableCause>();
  const files: Uint8Array[] = [];
  /** The containers of the current file, by depth. */
  const parents: { readonly type: string; readonly hidesFiles: boolean }[] = [];
  let collectedBytes = 0;
  function collectFile(file: Uint8Array): void {
    collectedBytes += file.length;
    if (collectedBytes > FILE_BYTES_MAX) causes.add('too-large');
    else files.push(file);
  }
  await readDocument(bytes, limits, {
    filesOnly: true,
    text() {},
    message: collectFile,
    reportUnreadable(cause, type) {
      // A scanner reads a program or a flawed document as it is, but a packed file only if it can unpack it.
      const isPacked = isArchive(type) || OFFICE_PACKAGE.test(type);
      const isHidden = cause === 'damaged' || cause === 'unsupported' ? isPacked : cause !== 'no-text';
      if (isHidden) causes.add(cause);
    },
    file(type, depth, content) {
      parents[depth] = { type, hidesFiles: hidesFiles(type, content) };
      const parent = parents[depth - 1];
      if (parent === undefined) return true;
      if (content.length > memberBytesMax) causes.add('too-large');
      else if (parent.hidesFiles || isMailFormat(type, content)) collectFile(content);
      else return !(OFFICE_PACKAGE.test(parent.type) && type === 'application/xml');
      return false;
    },
  });
  return { unreadable: [...causes], remainingLimits: limits, files };
}

/**
 * Scanners miss files that are encoded into markup or attached to a PDF, and may stop after the first stream of bzip2 and xz.
 * ClamAV 1.4 skips the members of a ZIP64 archive, and often those of an archive that follows other bytes.
 */
const hidesFiles = (type: string, content: Uint8Array): boolean =>
  isMarkup(type) ||
  /\/(?:pdf|x-bzip2|x-xz)$/.test(type) ||
  usesZip64(asBuffer(content)) ||
  findArchiveOffset(content) > 0;

/** A false match inside compressed data only causes more scanning. */
function usesZip64(bytes: Buffer): boolean {
  if (bytes.toString('latin1', 0, 2) !== 'PK') return false;
  for (const [signature, offsets] of ZIP64_FIELDS) {
    for (
      let headerStart = bytes.indexOf(signature);
      headerStart !== -1;
      headerStart = bytes.indexOf(signature, headerStart + 1)
    ) {
      const isEscaped = (offset: number): boolean =>
        headerStart + offset + 4 <= bytes.length && bytes.readUInt32LE(headerStart + offset) === 0xffff_ffff;
      if (offsets.some(isEscaped)) return true;
    }
  }
  return bytes.includes(ZIP64_END);
}

function isMailFormat(type: string, content: Uint8Array): boolean {
  if (type === 'application/vnd.ms-tnef') return true;
  if (isCalendarOrCard(asBuffer(content))) return /^ATTACH/im.test(asBuffer(content).toString('latin1'));
  return ['signed', 'compressed'].includes(cmsKindFromPrefix(content));
}
