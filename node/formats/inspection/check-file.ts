/**
 * Finds what a virus scanner would skip in a file without saying so: encrypted documents, members beyond its size limit, and
 * archives that cannot be unpacked. Call it only in the confined process.
 */
import { bufferOver } from '#domain/formats/mime/text.ts';
import { cmsKindOfStart } from '#domain/mail/protection-kind.ts';
import type { UnreadableCause } from '#domain/policy/content/inspection.ts';
import { isArchive, isMarkup } from '#node/formats/documents/file-type.ts';
import { readDocument } from '#node/formats/documents/read-document.ts';
import { isCalendarOrCard } from './embedded-files.ts';
import { FILE_BYTES_MAX } from './limits.ts';
import type { DocumentRequest, DocumentResult } from './port.ts';

const OFFICE_PACKAGE = /openxmlformats|macroenabled|opendocument/;

export async function checkFile(
  { bytes, limits: left }: DocumentRequest,
  memberBytesMax: number,
): Promise<DocumentResult> {
  const causes = new Set<UnreadableCause>();
  const files: Uint8Array[] = [];
  /** The types of the files around the current one, by depth. */
  const parents: string[] = [];
  let returnedBytes = 0;
  function returnFile(file: Uint8Array): void {
    returnedBytes += file.length;
    if (returnedBytes > FILE_BYTES_MAX) causes.add('too-large');
    else files.push(file);
  }
  await readDocument(bytes, left, {
    onlyFiles: true,
    text() {},
    message: returnFile,
    unreadable(cause, type) {
      // A scanner reads a program or a flawed document as it is, but a packed file only if it can unpack it.
      const isPacked = isArchive(type) || OFFICE_PACKAGE.test(type);
      const isHidden = cause === 'damaged' || cause === 'unsupported' ? isPacked : cause !== 'no-text';
      if (isHidden) causes.add(cause);
    },
    file(type, depth, content) {
      parents[depth] = type;
      const parent = parents[depth - 1];
      if (parent === undefined) return true;
      if (content.length > memberBytesMax) causes.add('too-large');
      else if (hidesFiles(parent) || isMailFormat(type, content)) returnFile(content);
      else return !(OFFICE_PACKAGE.test(parent) && type === 'application/xml');
      return false;
    },
  });
  return { unreadable: [...causes], left, files };
}

/** Scanners miss files that are encoded into markup, and may stop after the first stream of these compressed formats. */
const hidesFiles = (type: string): boolean => isMarkup(type) || /\/x-(?:bzip2|xz)$/.test(type);

function isMailFormat(type: string, content: Uint8Array): boolean {
  if (type === 'application/vnd.ms-tnef') return true;
  if (isCalendarOrCard(bufferOver(content))) return /^ATTACH/im.test(bufferOver(content).toString('latin1'));
  return ['signed', 'compressed'].includes(cmsKindOfStart(content));
}
