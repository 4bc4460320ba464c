/**
 * Header protection for outgoing mail (RFC 9788 §5). User-facing fields are copied into the protected part, whose
 * Content-Type is marked with `hp` and, for older clients, `protected-headers`. HP-Outer records the outer fields,
 * which may reveal less. All other fields stay only outside, because filters in transit strip some of them and would
 * break the signature.
 */
import { Buffer } from 'node:buffer';
import { decodeEncodedWords } from '#domain/formats/mime/encoded-word.ts';
import { isNeverProtected, isUserFacing } from '#domain/formats/mime/field-classes.ts';
import { inspectForTransport, isSevenBit } from '#domain/formats/mime/findings.ts';
import { type HeaderField, structuredField } from '#domain/formats/mime/header.ts';
import { normaliseField } from '#domain/formats/mime/normalise-field.ts';
import { formatParameterised } from '#domain/formats/mime/parameters.ts';
import { contentFields, isContentField } from '#domain/formats/mime/split-header.ts';
import { decodeSubject, sanitizeLine } from '#domain/formats/mime/subject.ts';
import { asBuffer, asciiBytes, latin1Text } from '#domain/formats/mime/text.ts';
import type { MimeEntity } from '#domain/formats/mime/tree.ts';

/** RFC 5322 §2.1.1 */
const LINE_LENGTH_RECOMMENDED = 78;

/** RFC 9788 §3.2.1 */
export const HIDDEN_SUBJECT = '[...]';
const OMITTED_FIELDS: ReadonlySet<string> = new Set(['comments', 'keywords', 'thread-topic']);
/** A shorter subject, such as "Confidential", can be in an unrelated field by chance. */
const DISTINCT_SUBJECT_CHARS_MIN = 24;

/**
 * `copied` is hcp_no_confidentiality (RFC 9788 §3.2.3): the outer fields equal the inner ones.
 * `hidden` is hcp_baseline (§3.2.1), and also omits fields that repeat the subject, such as Outlook's Thread-Topic.
 */
export type HeaderPolicy = 'copied' | 'hidden';

interface ProtectedHeader {
  /** The outer fields, including MIME-Version but not the Content fields. */
  readonly outer: Uint8Array;
  /** Fields of the protected part: copies, HP-Outer, Content fields with `hp`. */
  readonly inner: Uint8Array;
  /** The inner fields are 7-bit. */
  readonly sevenBit: boolean;
}

/** A non-null `encoding` or `charset` replaces the existing one; see `prepareForSigning`. */
export function protectHeader(
  entity: MimeEntity,
  encoding: string | null,
  encrypts: boolean,
  policy: HeaderPolicy,
  charset: string | null = null,
): ProtectedHeader {
  const outer: Uint8Array[] = [];
  const copies: Uint8Array[] = [];
  const hpOuterFields: Uint8Array[] = [];
  const hiddenSubject = encrypts && policy === 'hidden' ? decodeSubject(entity.header) : null;
  let hasVersion = false;
  for (const field of entity.header.fields) {
    // Bcc recipients must not be revealed.
    if (isContentField(field) || field.key === 'hp-outer' || field.key === 'bcc') continue;
    hasVersion ||= field.key === 'mime-version';
    const outerField = hiddenSubject === null ? normaliseField(field) : obscureField(field, hiddenSubject);
    if (outerField !== null) outer.push(outerField);
    if (isNeverProtected(field.key) || !isUserFacing(field.key)) continue;
    copies.push(normaliseField(field, LINE_LENGTH_RECOMMENDED));
    // RFC 9788 §2.2.1: HP-Outer is only for encrypted messages, and only for fields that appear outside.
    if (encrypts && outerField !== null) hpOuterFields.push(asciiBytes('HP-Outer: '), outerField);
  }
  if (!hasVersion) outer.push(structuredField('MIME-Version', '1.0'));
  const hpParameters = `hp="${encrypts ? 'cipher' : 'clear'}"; protected-headers="v1"`;
  const content = addHpParameters(contentFields(entity, encoding, charset), entity, charset, hpParameters);
  const inner = Buffer.concat([...copies, ...hpOuterFields, content]);
  return { outer: Buffer.concat(outer), inner, sevenBit: isSevenBit(inspectForTransport([inner])) };
}

/** RFC 9788 §3.2.1 */
function obscureField(field: HeaderField, subject: string): Uint8Array | null {
  if (field.key === 'subject') return structuredField(field.name, HIDDEN_SUBJECT);
  return revealsSubject(field, subject) ? null : normaliseField(field);
}

/** Whether a field other than Subject gives the subject away. Addresses, ids and trace fields are needed for delivery. */
export function revealsSubject({ key, value }: HeaderField, subject: string): boolean {
  if (OMITTED_FIELDS.has(key)) return true;
  if (subject === '' || isUserFacing(key) || isNeverProtected(key)) return false;
  const isUnlikelyCoincidence = subject.length >= DISTINCT_SUBJECT_CHARS_MIN || /subject|topic/.test(key);
  return isUnlikelyCoincidence && sanitizeLine(decodeEncodedWords(value)).includes(subject);
}

/** RFC 9788 §2.1.1: adds `hp` to the Content-Type, creating the default one (RFC 2045 §5.2) if necessary. */
function addHpParameters(
  fields: Uint8Array,
  entity: MimeEntity,
  charset: string | null,
  hpParameters: string,
): Uint8Array {
  const text = latin1Text(fields);
  const match = /^content-type[ \t]*:(?:[^\n]*\r\n)(?:[ \t][^\n]*\r\n)*/im.exec(text);
  if (match === null) {
    return Buffer.concat([
      structuredField('Content-Type', `text/plain; charset=us-ascii; ${hpParameters}`),
      fields,
    ]);
  }
  const { value, parameters, malformed } = entity.contentType;
  const buffer = asBuffer(fields);
  const before = buffer.subarray(0, match.index);
  const after = buffer.subarray(match.index + match[0].length);
  if (malformed || parameters.has('hp') || parameters.has('protected-headers') || /;\s*$/.test(match[0])) {
    const otherParameters = new Map(parameters);
    for (const name of ['hp', 'protected-headers']) otherParameters.delete(name);
    if (charset !== null) otherParameters.set('charset', charset);
    const rewritten = structuredField(
      'Content-Type',
      `${formatParameterised(value, otherParameters)}; ${hpParameters}`,
    );
    return Buffer.concat([before, rewritten, after]);
  }
  const marked = `${match[0].slice(0, -2)};\r\n ${hpParameters}\r\n`;
  return Buffer.concat([before, Buffer.from(marked, 'latin1'), after]);
}
