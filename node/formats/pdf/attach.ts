/** Chooses and names the files that go with a message: its attachments, and whatever its pages cannot show. */
import { getFileName } from '#domain/formats/mime/attachment.ts';
import type { Octets } from '#domain/formats/mime/octets.ts';
import { decodeSubject } from '#domain/formats/mime/subject.ts';
import { decodedBody } from '#domain/formats/mime/transfer.ts';
import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import { isolateBidi } from '#domain/kernel/text/bidi.ts';
import { formatSize } from '#domain/partners/notices/date-format.ts';
import { deduplicateNames, sanitizeAttachmentName } from '#domain/partners/pdf/attachment-name.ts';
import type { MessageContent } from '#domain/partners/pdf/message-content.ts';
import type { PdfLabels } from '#domain/partners/pdf/standard-texts.ts';
import type { MessageBody } from './message-body.ts';
import type { PdfRequest } from './port.ts';

export interface AttachedFile {
  readonly name: string;
  readonly type: string;
  /** Approximate; for display only. */
  readonly sizeBytes: number;
  readonly relationship: 'Unspecified' | 'Source' | 'Alternative';
  content(): Iterable<Uint8Array>;
}

/** File extensions for unnamed attachments. */
const EXTENSIONS: Readonly<Record<string, string>> = {
  'application/pdf': '.pdf',
  'image/jpeg': '.jpg',
  'image/png': '.png',
  'image/gif': '.gif',
  'image/webp': '.webp',
  'image/heic': '.heic',
  'image/heif': '.heif',
  'image/tiff': '.tif',
  'message/rfc822': '.eml',
  'text/calendar': '.ics',
  'text/html': '.html',
  'text/plain': '.txt',
  'text/vcard': '.vcf',
};
export const extensionForType = (type: string): string => EXTENSIONS[type] ?? '.bin';

/** The characters that encode three bytes in base64, including the share of line breaks. */
const BASE64_GROUP_CHARS = 4.1;

/** A MIME part as a file. `fallback` is used if it has no name. */
function toAttachedFile(
  octets: Octets,
  entity: MimeEntity,
  originalName: string,
  fallback: string,
): AttachedFile {
  const type = entity.contentType.value;
  const encodedBytes = entity.end - entity.bodyStart;
  return {
    name: sanitizeAttachmentName(originalName, `${fallback}${extensionForType(type)}`),
    type,
    sizeBytes:
      entity.encoding === 'base64' ? Math.floor((encodedBytes * 3) / BASE64_GROUP_CHARS) : encodedBytes,
    relationship: 'Unspecified',
    content: () => decodedBody(octets, entity),
  };
}

export function withDistinctNames(files: readonly AttachedFile[]): AttachedFile[] {
  const names = deduplicateNames(files.map((file) => file.name));
  return files.map((file, i) => ({ ...file, name: names[i]! }));
}

/** The heading lists no more names than this. The document's attachment list has them all. */
const LISTED_NAMES_MAX = 12;

/**
 * The files to embed, so that nothing is lost: the attachments, anything that the pages could not show, and the
 * original message.
 */
export function collectAttachedFiles(
  request: Pick<PdfRequest, 'octets' | 'entity' | 'attachOriginal'>,
  content: MessageContent,
  body: Pick<MessageBody, 'displayedImages' | 'truncatedTexts'>,
  labels: PdfLabels,
): AttachedFile[] {
  const { octets, entity } = request;
  const attachedParts = new Set(content.attachments.map((attachment) => attachment.entity));
  const undisplayedImages = [...content.inlineImages.values()].filter(
    (part) => !attachedParts.has(part) && !body.displayedImages.has(part),
  );
  const files = [
    ...content.attachments.map((attachment) =>
      toAttachedFile(
        octets,
        attachment.entity,
        attachment.name || subjectAsName(attachment.entity),
        labels.attachments,
      ),
    ),
    ...undisplayedImages.map((part) => toAttachedFile(octets, part, getFileName(part), labels.picture)),
    ...toTextFiles(request, body.truncatedTexts, labels),
  ];
  if (request.attachOriginal || (content.texts.length === 0 && files.length === 0)) {
    files.push({
      name: sanitizeAttachmentName(`${labels.originalMessage}.eml`, 'message.eml'),
      type: 'message/rfc822',
      sizeBytes: entity.end - entity.start,
      relationship: 'Source',
      content: () => octets.chunks(),
    });
  }
  return withDistinctNames(files);
}

/** Exchange and others leave a forwarded message unnamed, and mail clients show its subject instead. */
function subjectAsName({ contentType, children: [inner] }: MimeEntity): string {
  const subject = contentType.value === 'message/rfc822' && inner ? decodeSubject(inner.header) : '';
  return subject && `${subject}.eml`;
}

export const toTextFiles = (
  { octets }: Pick<PdfRequest, 'octets'>,
  texts: readonly MimeEntity[],
  labels: PdfLabels,
): AttachedFile[] => texts.map((part) => toAttachedFile(octets, part, '', labels.subject));

export function formatFileList(files: readonly AttachedFile[], { language }: PdfRequest): string {
  const listedNames = files
    .slice(0, LISTED_NAMES_MAX)
    .map((file) => `${isolateBidi(file.name)} (${formatSize(file.sizeBytes, language)})`);
  return listedNames.join('\n') + (files.length > LISTED_NAMES_MAX ? `\n… (${files.length})` : '');
}
