/** Which files go into the PDF of a mail, and how its heading names them. */
import { fileNameOf } from '#domain/formats/mime/attachment.ts';
import { subjectOf } from '#domain/formats/mime/subject.ts';
import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import { isolated } from '#domain/kernel/text/direction.ts';
import { safeName } from '#domain/partners/pdf/attachment-name.ts';
import { sizeInWords } from '#domain/partners/pdf/date-words.ts';
import type { MailContent } from '#domain/partners/pdf/mail-content.ts';
import type { PdfLabels } from '#domain/partners/pdf/standard-texts.ts';
import { type AttachedFile, fileOfPart, withDistinctNames } from './attach.ts';
import type { MailBody } from './mail-body.ts';
import type { PdfRequest } from './port.ts';

/** More names than this make the heading a list of its own; all are in the document's list of attachments. */
const NAMES_SHOWN_MAX = 12;

/** The mail's own, then what the pages could not show, then the message itself; so nothing is lost. */
export function attachedFiles(
  request: Pick<PdfRequest, 'octets' | 'entity' | 'attachOriginal'>,
  content: MailContent,
  body: Pick<MailBody, 'shownPictures' | 'cutTexts'>,
  labels: PdfLabels,
): AttachedFile[] {
  const { octets, entity } = request;
  const known = new Set(content.attachments.map((one) => one.entity));
  const unseen = [...content.pictures.values()].filter(
    (one) => !known.has(one) && !body.shownPictures.has(one),
  );
  const files = [
    ...content.attachments.map((one) =>
      fileOfPart(octets, one.entity, one.name || subjectAsName(one.entity), labels.attachments),
    ),
    ...unseen.map((one) => fileOfPart(octets, one, fileNameOf(one), labels.picture)),
    ...textFiles(request, body.cutTexts, labels),
  ];
  if (request.attachOriginal || (content.texts.length === 0 && files.length === 0)) {
    files.push({
      name: safeName(`${labels.originalMessage}.eml`, 'message.eml'),
      type: 'message/rfc822',
      sizeBytes: entity.end - entity.start,
      relationship: 'Source',
      content: () => octets.chunks(),
    });
  }
  return withDistinctNames(files);
}

/** Exchange and others give a forwarded mail no name; mail programs show its subject. */
function subjectAsName({ contentType, children: [inner] }: MimeEntity): string {
  const subject = contentType.value === 'message/rfc822' && inner ? subjectOf(inner.header) : '';
  return subject && `${subject}.eml`;
}

export const textFiles = (
  { octets }: Pick<PdfRequest, 'octets'>,
  texts: readonly MimeEntity[],
  labels: PdfLabels,
): AttachedFile[] => texts.map((one) => fileOfPart(octets, one, '', labels.subject));

export function namesOf(files: readonly AttachedFile[], { language }: PdfRequest): string {
  const shown = files
    .slice(0, NAMES_SHOWN_MAX)
    .map((file) => `${isolated(file.name)} (${sizeInWords(file.sizeBytes, language)})`);
  return shown.join('\n') + (files.length > NAMES_SHOWN_MAX ? `\n… (${files.length})` : '');
}
