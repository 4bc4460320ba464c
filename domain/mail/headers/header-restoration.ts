/**
 * Header protection for incoming mail (RFC 9788 §4): builds the header of the decrypted or verified message from the
 * protected fields.
 *
 * Call this only for a part that was protected as the whole message, never for one of several parts. Trace fields
 * always come from the outer header. A whole message wrapped in `message/rfc822` is the message itself, not an
 * attachment (RFC 8551 §3.1). An inner From that differs from the outer one is used only if that address has a valid
 * signature; otherwise the outer one is kept and the mismatch is reported (§4.4).
 */
import { Buffer } from 'node:buffer';
import { addressKey } from '#domain/formats/address/address.ts';
import { parseFrom } from '#domain/formats/address/address-list.ts';
import { getDisposition } from '#domain/formats/mime/attachment.ts';
import { isNeverProtected, isStructural, isTrace, isUserFacing } from '#domain/formats/mime/field-classes.ts';
import { type Header, type HeaderField, structuredField } from '#domain/formats/mime/header.ts';
import { terminatedField } from '#domain/formats/mime/normalise-field.ts';
import { formatParameterised } from '#domain/formats/mime/parameters.ts';
import { isContentField } from '#domain/formats/mime/split-header.ts';
import { decodeSubject } from '#domain/formats/mime/subject.ts';
import type { MimeEntity } from '#domain/formats/mime/tree.ts';

export interface RestoredHeader {
  /** The restored header without its empty line: outer trace fields, inner fields and inner Content fields. */
  readonly fields: Uint8Array;
  /** The entity whose body follows these fields. */
  readonly payload: MimeEntity;
  /**
   * `hp` is RFC 9788, `wrapped` is RFC 8551 §3.1, and `legacy` is the `protected-headers="v1"` of older clients. Null
   * if only the outer fields are used.
   */
  readonly scheme: 'hp' | 'wrapped' | 'legacy' | null;
  /** The protected header has a subject, which has replaced the outer one. */
  readonly hasSubject: boolean;
  /** The lower-case names of the fields whose inner value was not visible outside. */
  readonly confidential: readonly string[];
  /** The two canonical From addresses (empty unless the field has exactly one), or null if they match. */
  readonly fromMismatch: { readonly outer: string; readonly inner: string } | null;
}

/** `signerAddresses` are the canonical addresses of the payload's valid signature; empty if there is none. */
export function restoreHeader(
  outer: Header,
  content: MimeEntity,
  signerAddresses: readonly string[],
): RestoredHeader {
  const wrapped = findWrappedMessage(outer, content);
  const payload = wrapped ?? content;
  const scheme = wrapped === null ? detectScheme(payload) : 'wrapped';
  const inner = scheme === null ? [] : payload.header.fields.filter(isRestored);
  const fromMismatch = inner.length === 0 ? null : findFromMismatch(outer, inner);
  const isFromTrusted = fromMismatch === null || isSigner(fromMismatch.inner, signerAddresses);
  const restoredFields = inner.filter((field) => isFromTrusted || !isOrigin(field));
  const replaced = new Set(restoredFields.map((field) => field.key));
  const hasSubject = replaced.has('subject');
  // Exchange derives Thread-Topic from the outer subject, and Outlook would put all hidden subjects into one conversation.
  if (hasSubject && decodeSubject(outer) !== decodeSubject(payload.header)) replaced.add('thread-topic');
  const retained = outer.fields.filter((field) => isOuterFieldRetained(field, replaced, scheme));
  const hasVersion = retained.some((field) => field.key === 'mime-version');
  const fields = Buffer.concat([
    ...retained.map(terminatedField),
    ...(hasVersion ? [] : [structuredField('MIME-Version', '1.0')]),
    ...restoredFields.map(terminatedField),
    ...contentFieldsWithoutHp(payload),
  ]);
  const confidential = findConfidentialFields(outer, inner);
  return { fields, payload, scheme, hasSubject, confidential, fromMismatch };
}

const isOrigin = ({ key }: HeaderField): boolean => key === 'from' || key === 'sender';

/** `replaced` has the names of the fields that the protected header supplies. */
function isOuterFieldRetained(
  field: HeaderField,
  replaced: ReadonlySet<string>,
  scheme: RestoredHeader['scheme'],
): boolean {
  if (isContentField(field) || field.key === 'hp-outer') return false;
  if (isTrace(field.key) || isStructural(field.key)) return true;
  if (replaced.has(field.key)) return false;
  // RFC 9788 §4.2: a field that the sender did not protect was added in transit, and is not shown as the sender's. A
  // message always needs a From, so the outer one is kept if there is no trusted inner one.
  const isComplete = scheme === 'hp' || scheme === 'wrapped';
  return !isComplete || !isUserFacing(field.key) || (isOrigin(field) && !replaced.has('from'));
}

/** Autocrypt-Gossip counts only inside encryption, and its keys could exceed a mail server's header limit. */
const isRestored = ({ key }: HeaderField): boolean => !isNeverProtected(key) && key !== 'autocrypt-gossip';

const PROTECTED = /^(?:multipart\/(?:signed|encrypted)|application\/(?:x-)?pkcs7-mime)$/;

/**
 * RFC 9788 §4.10.1: returns the message inside a `message/rfc822` that is the entire content, unless it is itself
 * protected. A message from a different author was forwarded as an attachment, and remains one.
 */
function findWrappedMessage(outer: Header, content: MimeEntity): MimeEntity | null {
  const { contentType, children } = content;
  const [message] = children;
  if (!/^message\/(?:rfc822|global)$/.test(contentType.value) || message === undefined) return null;
  if (contentType.parameters.get('forwarded')?.toLowerCase() === 'yes') return null;
  if (getDisposition(content) === 'attachment') return null;
  if (PROTECTED.test(message.contentType.value) || detectScheme(message) !== null) return null;
  const outerFrom = parseFrom(outer.fields);
  const innerFrom = parseFrom(message.header.fields);
  const isSame =
    outerFrom.ok && innerFrom.ok && addressKey(outerFrom.address.text) === addressKey(innerFrom.address.text);
  return isSame ? message : null;
}

/** How the entity marks its header as protected; null if it does not. */
export function detectScheme(payload: MimeEntity): RestoredHeader['scheme'] {
  const { parameters } = payload.contentType;
  const hp = parameters.get('hp')?.toLowerCase();
  if (hp === 'clear' || hp === 'cipher') return 'hp';
  return parameters.get('protected-headers')?.toLowerCase() === 'v1' ? 'legacy' : null;
}

function findFromMismatch(outer: Header, inner: readonly HeaderField[]): RestoredHeader['fromMismatch'] {
  if (!inner.some((field) => field.key === 'from')) return null; // The outer From is used.
  const outerFrom = parseFrom(outer.fields);
  const innerFrom = parseFrom(inner);
  const addresses = {
    outer: outerFrom.ok ? outerFrom.address.text : '',
    inner: innerFrom.ok ? innerFrom.address.text : '',
  };
  if (outerFrom.ok && innerFrom.ok && addressKey(addresses.outer) === addressKey(addresses.inner))
    return null;
  return addresses;
}

const isSigner = (address: string, signerAddresses: readonly string[]): boolean =>
  address !== '' && signerAddresses.some((signer) => addressKey(signer) === addressKey(address));

/** RFC 9788 §4.3: a field is confidential when no field outside has its name and value. */
function findConfidentialFields(outer: Header, inner: readonly HeaderField[]): string[] {
  const visible = new Set(outer.fields.map((field) => `${field.key}:${field.value}`));
  const names = inner
    .filter((field) => !visible.has(`${field.key}:${field.value}`))
    .map((field) => field.key);
  return [...new Set(names)];
}

/** Removes the protection parameters from the Content-Type, because the part is no longer protected. */
export function contentFieldsWithoutHp(payload: MimeEntity): Uint8Array[] {
  const { value, parameters } = payload.contentType;
  const hasHpParameters = parameters.has('hp') || parameters.has('protected-headers');
  const fields = payload.header.fields.filter(isContentField);
  const typeIndex = fields.findIndex(({ key }) => key === 'content-type');
  return fields.map((field, index) => {
    if (!hasHpParameters || index !== typeIndex) return terminatedField(field);
    const retained = [...parameters].filter(([name]) => name !== 'hp' && name !== 'protected-headers');
    return structuredField(field.name, formatParameterised(value, retained));
  });
}
