/** The files of a letter, and what its page could not show, under names that are harmless to save. */
import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import type { MailContent } from '#domain/partners/pdf/mail-content.ts';
import { PDF_LABELS } from '#domain/partners/pdf/standard-texts.ts';
import type { PdfLanguage } from '#domain/partners/pdf/template.ts';
import type { AttachedFile } from '#node/formats/pdf/attach.ts';
import { attachedFiles } from '#node/formats/pdf/attach.ts';
import type { LetterParts } from './letter-parts.ts';
import type { ReadLetter } from './read-letter.ts';

/** Attachments first, in their order, then the inline images. */
export const letterFiles = (
  { octets, entity, content }: ReadLetter,
  { cutTexts }: Pick<LetterParts, 'cutTexts'>,
  language: PdfLanguage,
): readonly AttachedFile[] =>
  attachedFiles(
    { octets, entity, attachOriginal: false },
    { ...content, pictures: new Map(picturesOf(content).map((picture, i) => [`${i}`, picture])) },
    { shownPictures: new Set(), cutTexts },
    PDF_LABELS[language],
  );

/** With those of the forwarded messages that the page shows. */
const picturesOf = ({ pictures, shown }: MailContent): MimeEntity[] => [
  ...pictures.values(),
  ...shown.flatMap((part) => (part.kind === 'mail' ? picturesOf(part.content) : [])),
];
