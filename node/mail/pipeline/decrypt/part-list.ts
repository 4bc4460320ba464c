/** Lists the parts of a message by the way in which each is protected. */

import { concatChunks, latin1Text } from '#domain/formats/mime/text.ts';
import { decodedBody } from '#domain/formats/mime/transfer.ts';
import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import { type ArmouredText, findEmbeddedArmour } from '#domain/mail/structure/embedded-armour.ts';
import type { MailContent } from '#node/mail/pipeline/content/content.ts';
import {
  detectPartProtection,
  hasEncryptedPart,
  isEncryptedMessageFile,
  isTextFile,
} from '#node/mail/pipeline/content/protected-part.ts';
import { isEncryptedMessage } from './attached-message.ts';

const PGP_VERSION_BYTES_MAX = 200;
const BLANK_PART_BYTES_MAX = 1000;

export type Part = { readonly entity: MimeEntity } & (
  | { readonly kind: 'blank' | 'ordinary' | 'unprocessed' | 'message' | 'file' | 'attached' }
  | { readonly kind: 'pgp-mime'; readonly version: MimeEntity }
  /** Plain text or HTML with inline PGP in it. */
  | { readonly kind: 'armour'; readonly text: ArmouredText }
);

export const isContainer = ({ contentType, children }: MimeEntity): boolean =>
  children.length > 0 && /^multipart\/(?:mixed|related|alternative)$/.test(contentType.value);

/** In message order. A nested multipart counts as one part, unless something in it is encrypted. */
export function listParts({ octets, entity: parent }: MailContent): Part[] {
  if (!isContainer(parent)) return [classifyPart({ octets, entity: parent })];
  const { children } = parent;
  const parts: Part[] = [];
  for (let i = 0; i < children.length; i++) {
    const entity = children[i] as MimeEntity;
    const next = children[i + 1];
    const child = { octets, entity };
    if (next && isPgpVersion(child)) {
      parts.push({ kind: 'pgp-mime', version: entity, entity: next });
      i += 1;
    } else if (next && isBodyPlaceholder(child) && isPgpVersion({ octets, entity: next }))
      parts.push({ kind: 'blank', entity });
    else if (isContainer(entity) && hasEncryptedPart(child)) parts.push(...listParts(child));
    else parts.push(classifyPart(child));
  }
  return parts;
}

const decodeText = ({ octets, entity }: MailContent): string =>
  latin1Text(concatChunks(decodedBody(octets, entity)));

/** Exchange keeps the two parts of a PGP/MIME message (RFC 3156 §4) but changes the type to `multipart/mixed`. */
function isPgpVersion(part: MailContent): boolean {
  const { contentType, bodyStart, end } = part.entity;
  if (contentType.value !== 'application/pgp-encrypted' || end - bodyStart > PGP_VERSION_BYTES_MAX)
    return false;
  return /^\s*Version:\s*1\s*$/i.test(decodeText(part));
}

function classifyPart(part: MailContent): Part {
  const { octets, entity } = part;
  const protection = detectPartProtection(part);
  if (protection === null) {
    if (isEncryptedMessage(part)) return { kind: 'attached', entity };
    return { kind: isBlank(part) ? 'blank' : 'ordinary', entity };
  }
  const { form, kind } = protection;
  if (isEncryptedMessageFile(part)) return { kind: 'message', entity };
  if (form === 'file') return { kind: kind === 'encrypted' ? 'file' : 'unprocessed', entity };
  const isBodyText = form === 'inline' || (form === 'html' && !isTextFile(entity));
  const text = isBodyText ? findEmbeddedArmour(octets, entity) : null;
  if (text) return { kind: 'armour', entity, text };
  return { kind: form === 'html' ? 'unprocessed' : 'message', entity };
}

export const isBlank = (part: MailContent): boolean => isShortText(part, /^[ \t\r\n]*$/);

/** Where Exchange puts an empty text before the parts of PGP/MIME, Proton Mail Bridge writes these words. */
const isBodyPlaceholder = (part: MailContent): boolean => isShortText(part, /^Empty Message[ \t\r\n]*$/);

function isShortText(part: MailContent, pattern: RegExp): boolean {
  const { entity } = part;
  const isShort = entity.end - entity.bodyStart <= BLANK_PART_BYTES_MAX;
  const isBodyText = entity.contentType.value === 'text/plain' && !isTextFile(entity);
  return isShort && isBodyText && pattern.test(decodeText(part));
}
