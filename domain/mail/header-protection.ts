/**
 * Header protection for outgoing mail (RFC 9788 §5): the fields that a person sees are copied into the protected part,
 * marked by `hp` on its Content-Type, and by the `protected-headers` that older programs look for; what stands outside is
 * said inside by HP-Outer, and may be less. All others stay outside alone: filters on the way strip some of them, and
 * would break the signature.
 *
 * The legacy display element (RFC 9788 §5.2.2, optional) is not made: a gateway does not write into the text.
 */
import { Buffer } from 'node:buffer';
import { isNeverProtected, isShown, isTrace } from '#domain/formats/mime/field-classes.ts';
import { inspect, isSevenBit } from '#domain/formats/mime/findings.ts';
import { type HeaderField, structuredField } from '#domain/formats/mime/header.ts';
import { formatParameterised } from '#domain/formats/mime/parameters.ts';
import { contentFields, isContentField } from '#domain/formats/mime/split-header.ts';
import { asciiBytes, bufferOver, latin1Text } from '#domain/formats/mime/text.ts';
import { normaliseField } from '#domain/formats/mime/tidy-field.ts';
import type { MimeEntity } from '#domain/formats/mime/tree.ts';

/** RFC 5322 §2.1.1 */
const LINE_SHOULD = 78;

/**
 * `copied` = hcp_no_confidentiality (RFC 9788 §3.2.3): outside stands what stands inside.
 * `hidden` = hcp_baseline (§3.2.1), and Outlook's Thread-Topic, which is the Subject once more.
 */
export type HeaderPolicy = 'copied' | 'hidden';

interface ProtectedHeader {
  /** Fields of the mail outside, MIME-Version included, Content fields not. */
  readonly outer: Uint8Array;
  /** Fields of the protected part: copies, HP-Outer, Content fields with `hp`. */
  readonly inner: Uint8Array;
  /** The inner fields are 7-bit. */
  readonly sevenBit: boolean;
}

/** `encoding` and `charset` replace those that stand there, see `prepareForSigning`; null keeps them. */
export function protectHeader(
  entity: MimeEntity,
  encoding: string | null,
  encrypts: boolean,
  policy: HeaderPolicy,
  charset: string | null = null,
): ProtectedHeader {
  const outer: Uint8Array[] = [];
  const copies: Uint8Array[] = [];
  const statements: Uint8Array[] = [];
  let hasVersion = false;
  for (const field of entity.header.fields) {
    // Bcc names who must not be known.
    if (isContentField(field) || field.key === 'hp-outer' || field.key === 'bcc') continue;
    hasVersion ||= field.key === 'mime-version';
    const outside = encrypts && policy === 'hidden' ? hiddenForm(field) : normaliseField(field);
    if (outside !== null) outer.push(outside);
    if (isNeverProtected(field.key) || !isShown(field.key)) continue;
    copies.push(normaliseField(field, LINE_SHOULD));
    // RFC 9788 §2.2.1: only for encrypted mail; a field that is left out has no statement.
    if (encrypts && outside !== null) statements.push(asciiBytes('HP-Outer: '), outside);
  }
  if (!hasVersion) outer.push(structuredField('MIME-Version', '1.0'));
  const mark = `hp="${encrypts ? 'cipher' : 'clear'}"; protected-headers="v1"`;
  const content = withProtectionMark(contentFields(entity, encoding, charset), entity, charset, mark);
  const inner = Buffer.concat([...copies, ...statements, content]);
  return { outer: Buffer.concat(outer), inner, sevenBit: isSevenBit(inspect([inner])) };
}

/** RFC 9788 §3.2.1 */
function hiddenForm(field: HeaderField): Uint8Array | null {
  if (isTrace(field.key)) return normaliseField(field);
  if (field.key === 'subject') return structuredField(field.name, '[...]');
  const leftOut = field.key === 'comments' || field.key === 'keywords' || field.key === 'thread-topic';
  return leftOut ? null : normaliseField(field);
}

/** RFC 9788 §2.1.1: `hp` on the Content-Type, which a part without one gets (RFC 2045 §5.2). */
function withProtectionMark(
  fields: Uint8Array,
  entity: MimeEntity,
  charset: string | null,
  mark: string,
): Uint8Array {
  const text = latin1Text(fields);
  const given = /^content-type[ \t]*:(?:[^\n]*\r\n)(?:[ \t][^\n]*\r\n)*/im.exec(text);
  if (given === null) {
    return Buffer.concat([structuredField('Content-Type', `text/plain; charset=us-ascii; ${mark}`), fields]);
  }
  const { value, parameters, malformed } = entity.contentType;
  const buffer = bufferOver(fields);
  const before = buffer.subarray(0, given.index);
  const after = buffer.subarray(given.index + given[0].length);
  if (malformed || parameters.has('hp') || parameters.has('protected-headers') || /;\s*$/.test(given[0])) {
    const kept = new Map(parameters);
    for (const name of ['hp', 'protected-headers']) kept.delete(name);
    if (charset !== null) kept.set('charset', charset);
    const anew = structuredField('Content-Type', `${formatParameterised(value, kept)}; ${mark}`);
    return Buffer.concat([before, anew, after]);
  }
  const marked = `${given[0].slice(0, -2)};\r\n ${mark}\r\n`;
  return Buffer.concat([before, Buffer.from(marked, 'latin1'), after]);
}
