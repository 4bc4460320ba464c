/** Turns what an OpenPGP file or inline armour contained into MIME entities: a message, a text or a named file. */

import { multipart } from '#domain/formats/mime/compose.ts';
import { decodeEncodedWords } from '#domain/formats/mime/encoded-word.ts';
import { isTrace } from '#domain/formats/mime/field-classes.ts';
import { firstValue } from '#domain/formats/mime/header.ts';
import { type Octets, toOctets } from '#domain/formats/mime/octets.ts';
import { isContentField } from '#domain/formats/mime/split-header.ts';
import { concatChunks, latin1Text } from '#domain/formats/mime/text.ts';
import { stripBidiControls } from '#domain/kernel/text/bidi.ts';
import { detectScheme } from '#domain/mail/headers/header-restoration.ts';
import { detectTextCharset } from '#domain/mail/structure/bare-text.ts';
import { newBoundary } from '#node/formats/crypto/boundary.ts';
import type { InlineSegment } from '#node/formats/crypto/openpgp/inline.ts';
import { type MailContent, parseContent } from '#node/mail/pipeline/content/content.ts';
import { fileEntity, hasExtension, textEntity } from './bare-entities.ts';
import type { LayerResult, UnwrapContext } from './layer.ts';
import { getPayloadSettings } from './payload.ts';

const NO_FIELDS = new Uint8Array(0);
const FILE_NAME_CHARS_MAX = 255;
/** OpenPGP.js calls every text `msg.txt`. */
export const PLACEHOLDER_NAME = /^(?:msg|msg\.txt|message|encrypted|noname|)$/i;

/** MIME libraries add these to every top-level entity, such as the one that Mailvelope encrypts. */
const GENERATED_FIELDS = new Set(['mime-version', 'date', 'message-id', 'user-agent', 'x-mailer']);

/** Returns null if the content is neither text nor the payload of PGP/MIME. */
export function buildMessageEntity(content: Octets): Iterable<Uint8Array> | null {
  if (isMimePayload(content)) return content.chunks();
  const charset = detectTextCharset(content.chunks());
  return charset === null ? null : textEntity(charset, content.chunks());
}

/**
 * `offer.pdf.pgp` becomes `offer.pdf`. PGP Partitioned hides the name behind `Attachment1.pgp`: the real one is in the literal
 * data packet, or in a field that Symantec's gateway saves.
 */
export function getDecryptedFileName(part: MailContent, literalName: string, context: UnwrapContext): string {
  const { fileName: outer = '' } = getPayloadSettings(part, context);
  const saved = firstValue(part.entity.header, 'x-content-pgp-universal-saved-content-description') ?? '';
  const inner = [literalName, decodeEncodedWords(saved)].map(baseName).filter((name) => name !== '');
  const isPlaceholder = /^(?:attachment\d*)?$/i.test(outer);
  return [outer, ...inner].find(hasExtension) ?? (isPlaceholder ? inner[0] : undefined) ?? outer;
}

/** Without path and control characters. RFC 4880 §5.9: `_CONSOLE` is a flag, not a name. */
const baseName = (name: string): string =>
  stripBidiControls(name)
    .replace(/^.*[/\\]|\p{Cc}/gsu, '')
    .trim()
    .slice(0, FILE_NAME_CHARS_MAX)
    .replace(/^(?:_CONSOLE|[-.]*)$/, '');

/** Each segment becomes a separate entity, so that signed content is never joined with the surrounding text. */
export function buildInlineContent(
  segments: readonly InlineSegment[],
  { isWhole, declaredCharset }: { isWhole: boolean; declaredCharset: string | null },
): Omit<LayerResult, 'layers'> {
  const entities = segments.map((segment) =>
    segment.kind === 'opened'
      ? buildInlineEntity(segment, segment.charset ?? declaredCharset)
      : textEntity(chooseCharset(segment.text, declaredCharset), [segment.text]),
  );
  const [firstEntity] = entities;
  if (isWhole && firstEntity)
    return { inner: parseContent(toOctets(concatChunks(firstEntity))), replacesContent: true };
  const combined = multipart(NO_FIELDS, 'multipart/mixed', newBoundary(), entities);
  return { inner: parseContent(toOctets(concatChunks(combined))), replacesContent: true, unprocessed: [] };
}

/** Armour in a body usually holds text. Scripts also put a file there (`gpg -ea | mail`), and webmail add-ons a MIME entity. */
function buildInlineEntity(
  { content, fileName = '', layers }: Extract<InlineSegment, { kind: 'opened' }>,
  charset: string | null,
): Iterable<Uint8Array> {
  if (layers.some(({ kind }) => kind === 'encrypted') && isMimePayload(toOctets(content))) return [content];
  const isBinary = content.includes(0) && !/^utf-?16/i.test(charset ?? '');
  if (isBinary || latin1Text(content.subarray(0, 5)) === '%PDF-')
    return fileEntity(baseName(fileName), [content]);
  return textEntity(chooseCharset(content, charset), [content]);
}

/**
 * Whether the content was written to be the payload of PGP/MIME. The pasted source of a message stays text, because its
 * other header fields would be lost.
 */
function isMimePayload(content: Octets): boolean {
  const entity = parseContent(content)?.entity;
  if (entity?.defects.length !== 0 || firstValue(entity.header, 'content-type') === null) return false;
  const { fields } = entity.header;
  if (detectScheme(entity) !== null) return !fields.some(({ key }) => isTrace(key));
  return fields.every((field) => isContentField(field) || GENERATED_FIELDS.has(field.key));
}

/**
 * Armour is ASCII, so the declared charset says little about the text inside. Valid UTF-8 is taken as UTF-8; other
 * 8-bit text is neither ASCII nor UTF-8, whatever is declared.
 */
function chooseCharset(text: Uint8Array, declared: string | null): string {
  const detected = detectTextCharset([text]);
  if (detected === 'utf-8') return detected;
  const isUninformative = declared === null || /^(?:us-ascii|ascii|utf-?8)$/i.test(declared);
  if (detected === 'us-ascii') return declared ?? 'utf-8';
  return isUninformative ? 'windows-1252' : declared;
}
