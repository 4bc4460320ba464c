/**
 * The outline of a quarantined message that administrators may see: its addressing and routing fields and its MIME tree. Never
 * the subject, the text or the content of a part. Pure.
 */
import { getFileName } from '#domain/formats/mime/attachment.ts';
import { decodeEncodedWords } from '#domain/formats/mime/encoded-word.ts';
import type { Octets } from '#domain/formats/mime/octets.ts';
import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import { stripBidiControls } from '#domain/kernel/text/bidi.ts';
import { detectProtection } from '../structure/protection-kind.ts';
import type { Technology } from '../structure/verdict.ts';

/** Fields that only say who, when or by which route. Any other field may be content (Subject, Comments, Keywords). */
const TRACE_FIELDS: ReadonlySet<string> = new Set([
  'return-path',
  'received',
  'resent-from',
  'resent-to',
  'from',
  'sender',
  'reply-to',
  'to',
  'cc',
  'date',
  'message-id',
  'list-id',
  'auto-submitted',
]);
const FIELDS_MAX = 60; // Even twenty hops would be unusual.
const VALUE_CHARACTERS_MAX = 500;
const LISTED_PARTS_MAX = 200;
const NAME_CHARACTERS_MAX = 200;

export interface OutlinePart {
  /** 0 for the message itself. */
  readonly depth: number;
  readonly type: string;
  /** The encoded size. */
  readonly sizeBytes: number;
  /** The file name, or empty. */
  readonly name: string;
  /** `unclear`: S/MIME that does not declare its type, which only decoding it would reveal. */
  readonly protection: {
    readonly technology: Technology;
    readonly kind: 'encrypted' | 'signed' | 'compressed' | 'unclear';
  } | null;
}

export interface MessageOutline {
  readonly fields: readonly { readonly name: string; readonly value: string }[];
  readonly parts: readonly OutlinePart[];
  /** There are more parts than are listed. */
  readonly isCut: boolean;
}

export function buildOutline(octets: Octets, root: MimeEntity): MessageOutline {
  const fields = root.header.fields
    .filter(({ key }) => TRACE_FIELDS.has(key))
    .slice(0, FIELDS_MAX)
    .map(({ name, value }) => ({
      name,
      value: displayText(decodeEncodedWords(value), VALUE_CHARACTERS_MAX),
    }));
  const entities = [...walkWithDepth(root, 0)];
  const parts = entities
    .slice(0, LISTED_PARTS_MAX)
    .map(({ entity, depth }) => describePart(octets, entity, depth));
  return { fields, parts, isCut: entities.length > LISTED_PARTS_MAX };
}

/** Parents before children. */
function* walkWithDepth(entity: MimeEntity, depth: number): Generator<{ entity: MimeEntity; depth: number }> {
  yield { entity, depth };
  for (const child of entity.children) yield* walkWithDepth(child, depth + 1);
}

function describePart(octets: Octets, entity: MimeEntity, depth: number): OutlinePart {
  return {
    depth,
    type: displayText(entity.contentType.value, NAME_CHARACTERS_MAX),
    sizeBytes: entity.end - entity.bodyStart,
    name: displayText(getFileName(entity), NAME_CHARACTERS_MAX),
    protection: describeProtection(octets, entity),
  };
}

function describeProtection(octets: Octets, entity: MimeEntity): OutlinePart['protection'] {
  const protection = detectProtection(octets, entity);
  if (protection === null) return null;
  const { technology, kind } = protection;
  if (kind === 'opaque') return { technology, kind: 'unclear' };
  if (kind === 'inline-encrypted') return { technology, kind: 'encrypted' };
  return { technology, kind: kind === 'inline-signed' ? 'signed' : kind };
}

const displayText = (text: string, charactersMax: number): string =>
  stripBidiControls(text)
    .replace(/[\u0000-\u001f\u007f-\u009f\u2028\u2029]+/g, ' ')
    .trim()
    .slice(0, charactersMax);
