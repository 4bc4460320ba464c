/** Determines which parts of a message a reader sees as attachments, and their names. */

import { stripBidiControls } from '#domain/kernel/text/bidi.ts';
import { decodeEncodedWords } from './encoded-word.ts';
import { firstValue } from './header.ts';
import { parseParameterised } from './parameters.ts';
import type { MimeEntity } from './tree.ts';

interface Attachment {
  /** The sender's file name, decoded and without control or bidi characters; empty if there is none. Never use it as a path. */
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

/** In message order. An attached message counts as one attachment, whatever it contains. */
export function listAttachments(root: MimeEntity): Attachment[] {
  const attachments: Attachment[] = [];
  const collect = (entity: MimeEntity, inRelated: boolean): void => {
    const type = entity.contentType.value;
    if (type.startsWith('multipart/') && entity.children.length > 0) {
      entity.children.forEach((child, i) => {
        collect(child, inRelated || (type === 'multipart/related' && i > 0));
      });
    } else if (isAttachment(entity, { isRoot: entity === root, inRelated }))
      attachments.push({ name: getFileName(entity), type, entity });
  };
  collect(root, false);
  return attachments;
}

function isAttachment(
  entity: MimeEntity,
  { isRoot, inRelated }: { isRoot: boolean; inRelated: boolean },
): boolean {
  const type = entity.contentType.value;
  if (PROTOCOL_TYPES.has(type)) return false;
  const disposition = getDisposition(entity);
  if (isRoot && /^application\/(?:x-)?pkcs7-mime$/.test(type)) return false;
  if (disposition === 'attachment') return true;
  if (inRelated) return false; // An inline image.
  return !type.startsWith('text/') || getFileName(entity) !== '';
}

/** Whether a reader saves the part as a file, so that its line ends are content and must not be normalised. */
export const isFile = (part: MimeEntity): boolean =>
  !/^(?:text\/|application\/pgp(?:-signature|-encrypted)?$)/.test(part.contentType.value) ||
  getFileName(part) !== '' ||
  getDisposition(part) === 'attachment';

/** Outlook's `winmail.dat`, recognised without decoding it. */
export function isWinmail(entity: MimeEntity): boolean {
  if (entity.children.length > 0) return false;
  return (
    /^application\/(?:vnd\.)?ms-tnef$/.test(entity.contentType.value) ||
    /^winmail\d*\.dat$/i.test(getFileName(entity))
  );
}

/** The disposition type (RFC 2183): `inline`, `attachment`, some other token, or empty. */
export function getDisposition(entity: MimeEntity): string {
  return parseParameterised(firstValue(entity.header, 'content-disposition') ?? '').value;
}

const WORD_CHARACTERS_MAX = 60;

/** The file name as a single word, so that an untrusted name cannot pass for part of the gateway's own text. */
export const toFileLabel = (name: string): string =>
  name.slice(0, WORD_CHARACTERS_MAX).replace(/[^\p{L}\p{N}._@+-]+/gu, '_');

export const fileLabel = (entity: MimeEntity): string =>
  toFileLabel(getFileName(entity) || entity.contentType.value);

/** The `filename` parameter (RFC 2183 §2.3), or else the older `name`. Encoded words there violate RFC 2047 but are common. */
export function getFileName(entity: MimeEntity): string {
  const name = fileNameCache.get(entity) ?? readFileName(entity);
  fileNameCache.set(entity, name);
  return name;
}

/** Cached, because nearly every stage needs the name. */
const fileNameCache = new WeakMap<MimeEntity, string>();

function readFileName(entity: MimeEntity): string {
  const disposition = firstValue(entity.header, 'content-disposition');
  const rawName =
    (disposition === null ? undefined : parseParameterised(disposition).parameters.get('filename')) ??
    entity.contentType.parameters.get('name') ??
    '';
  return stripBidiControls(decodeEncodedWords(rawName))
    .replace(/[\u0000-\u001f\u007f-\u009f]/g, '')
    .trim();
}
