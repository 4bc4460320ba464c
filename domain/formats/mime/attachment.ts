/**
 * Which parts of a mail are attachments to a person's eye, and what they are called.
 */

import { stripBidiControls } from '#domain/kernel/text/bidi.ts';
import { decodeEncodedWords } from './encoded-word.ts';
import { firstValue } from './header.ts';
import { parseParameterised } from './parameters.ts';
import type { MimeEntity } from './tree.ts';

interface Attachment {
  /** As the sender gave it, decoded, without controls and marks that turn it around; empty when there is none. Never to be used as a path. */
  readonly name: string;
  readonly type: string;
  readonly entity: MimeEntity;
}

/** Parts that belong to a signature or ciphertext, not to the content. */
const PROTOCOL_TYPES = new Set([
  'application/pkcs7-signature',
  'application/x-pkcs7-signature',
  'application/pgp-signature',
  'application/pgp-encrypted',
]);

/** In the order of the mail; an attached mail is one attachment, whatever it holds. */
export function attachmentsOf(root: MimeEntity): Attachment[] {
  const list: Attachment[] = [];
  const collect = (entity: MimeEntity, inRelated: boolean): void => {
    const type = entity.contentType.value;
    if (type.startsWith('multipart/') && entity.children.length > 0) {
      entity.children.forEach((child, i) => {
        collect(child, inRelated || (type === 'multipart/related' && i > 0));
      });
    } else if (isAttachment(entity, entity === root, inRelated))
      list.push({ name: fileNameOf(entity), type, entity });
  };
  collect(root, false);
  return list;
}

function isAttachment(entity: MimeEntity, isRoot: boolean, inRelated: boolean): boolean {
  const type = entity.contentType.value;
  if (PROTOCOL_TYPES.has(type)) return false;
  const disposition = dispositionOf(entity);
  if (isRoot && /^application\/(?:x-)?pkcs7-mime$/.test(type)) return false;
  if (disposition === 'attachment') return true;
  if (inRelated) return false; // A picture of the text.
  return !type.startsWith('text/') || fileNameOf(entity) !== '';
}

/** Whether a reader saves the part as a file, so that its line ends are content and must not be normalised. */
export const isFile = (part: MimeEntity): boolean =>
  !/^(?:text\/|application\/pgp(?:-signature|-encrypted)?$)/.test(part.contentType.value) ||
  fileNameOf(part) !== '' ||
  dispositionOf(part) === 'attachment';

/** Outlook's `winmail.dat`, recognised without decoding it. */
export function isWinmail(entity: MimeEntity): boolean {
  if (entity.children.length > 0) return false;
  return (
    /^application\/(?:vnd\.)?ms-tnef$/.test(entity.contentType.value) ||
    /^winmail\d*\.dat$/i.test(fileNameOf(entity))
  );
}

/** RFC 2183: `inline`, `attachment`, another word, or empty. */
export function dispositionOf(entity: MimeEntity): string {
  return parseParameterised(firstValue(entity.header, 'content-disposition') ?? '').value;
}

const WORD_CHARACTERS_MAX = 60;

/** What a file is called, as one word: among our own words a stranger's name must not read like more of them. */
export const fileLabel = (entity: MimeEntity): string =>
  (fileNameOf(entity) || entity.contentType.value)
    .slice(0, WORD_CHARACTERS_MAX)
    .replace(/[^\p{L}\p{N}._@+-]+/gu, '_');

/** RFC 2183 §2.3 `filename`, else the older `name`; encoded words in them are against RFC 2047 and common. */
export function fileNameOf(entity: MimeEntity): string {
  const name = fileNames.get(entity) ?? readFileName(entity);
  fileNames.set(entity, name);
  return name;
}

/** Nearly every stage asks for it. */
const fileNames = new WeakMap<MimeEntity, string>();

function readFileName(entity: MimeEntity): string {
  const disposition = firstValue(entity.header, 'content-disposition');
  const given =
    (disposition === null ? undefined : parseParameterised(disposition).parameters.get('filename')) ??
    entity.contentType.parameters.get('name') ??
    '';
  return stripBidiControls(decodeEncodedWords(given))
    .replace(/[\u0000-\u001f\u007f-\u009f]/g, '')
    .trim();
}
