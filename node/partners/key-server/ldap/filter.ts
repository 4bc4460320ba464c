/**
 * Parses and evaluates search filters (RFC 4511 §4.5.1.7). The BER reader limits their depth, and the message size
 * limits their length.
 *
 * Evaluation is two-valued: Undefined counts as false, so its negation is true. This supports filters that exclude
 * disabled accounts on other kinds of server.
 */
import { Asn1Error } from '#node/formats/crypto/asn1/asn1-error.ts';
import type { BerElement } from '#node/formats/crypto/asn1/ber-reader.ts';

export type Filter =
  | { readonly kind: 'and' | 'or'; readonly parts: readonly Filter[] }
  | { readonly kind: 'not'; readonly part: Filter }
  | { readonly kind: 'present'; readonly attribute: string }
  | { readonly kind: 'equal'; readonly attribute: string; readonly value: string }
  /** `pieces` are the strings around the wildcards; the first or last is empty for a leading or trailing wildcard. */
  | { readonly kind: 'like'; readonly attribute: string; readonly pieces: readonly string[] }
  /** Ordering comparisons and unsupported rules. */
  | { readonly kind: 'never' };

/** Looks up an attribute by its lower-case name, without options. */
export type AttributeLookup = (attribute: string) => readonly (string | Uint8Array)[];

export const decodeUtf8 = (bytes: Uint8Array): string =>
  Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('utf8');

/** `userCertificate;binary` and `USERCERTIFICATE` are the same attribute. */
export const attributeName = (description: string): string =>
  description.toLowerCase().split(';')[0] as string;

/** The context tags of the Filter CHOICE (RFC 4511 §4.5.1). */
const FILTER_TAG = {
  and: 0,
  or: 1,
  not: 2,
  equalityMatch: 3,
  substrings: 4,
  greaterOrEqual: 5,
  lessOrEqual: 6,
  present: 7,
  approxMatch: 8,
  extensibleMatch: 9,
} as const;
const TAG_NUMBER_MASK = 0x1f;

/** Throws Asn1Error. */
export function readFilter(element: BerElement): Filter {
  const children = element.constructed ? element.children() : null;
  const assertion = (): { attribute: string; value: string } => {
    if (children === null) throw new Asn1Error('malformed', 'assertion needs an attribute and a value');
    return { attribute: attributeName(decodeUtf8(children.octets())), value: decodeUtf8(children.octets()) };
  };
  const tagNumber = element.tag & TAG_NUMBER_MASK;
  switch (tagNumber) {
    case FILTER_TAG.and:
    case FILTER_TAG.or: {
      const parts: Filter[] = [];
      while (children && !children.atEnd) parts.push(readFilter(children.next()));
      return { kind: tagNumber === FILTER_TAG.and ? 'and' : 'or', parts };
    }
    case FILTER_TAG.not:
      if (children === null) throw new Asn1Error('malformed', 'empty NOT filter');
      return { kind: 'not', part: readFilter(children.next()) };
    case FILTER_TAG.equalityMatch:
    case FILTER_TAG.approxMatch: // Treated as equality.
      return { kind: 'equal', ...assertion() };
    case FILTER_TAG.substrings:
      return readSubstrings(element);
    case FILTER_TAG.greaterOrEqual:
    case FILTER_TAG.lessOrEqual:
      return { kind: 'never' };
    case FILTER_TAG.present:
      return { kind: 'present', attribute: attributeName(decodeUtf8(element.octets())) };
    case FILTER_TAG.extensibleMatch:
      return readExtensible(element);
    default:
      throw new Asn1Error('malformed', 'unknown filter type');
  }
}

function readSubstrings(element: BerElement): Filter {
  const children = element.children();
  const attribute = attributeName(decodeUtf8(children.octets()));
  const pieces: string[] = [];
  const list = children.sequence();
  while (!list.atEnd) {
    const piece = list.next();
    if (pieces.length === 0 && !piece.isContext(0)) pieces.push('');
    pieces.push(decodeUtf8(piece.octets()));
    if (list.atEnd && !piece.isContext(2)) pieces.push('');
  }
  return { kind: 'like', attribute, pieces };
}

/** `(mail:caseIgnoreMatch:=jo@example.org)`; the matching rule is ignored. */
function readExtensible(element: BerElement): Filter {
  const children = element.children();
  children.optionalContext(1);
  const type = children.optionalContext(2);
  const value = children.optionalContext(3);
  if (type === null || value === null) return { kind: 'never' };
  const attribute = attributeName(decodeUtf8(type.octets()));
  return { kind: 'equal', attribute, value: decodeUtf8(value.octets()) };
}

/** Text is compared case-insensitively, as all these attributes require (RFC 4519, RFC 4524). */
export function matches(filter: Filter, values: AttributeLookup): boolean {
  const stringValues = (attribute: string) => values(attribute).filter((value) => typeof value === 'string');
  switch (filter.kind) {
    case 'and':
      return filter.parts.every((part) => matches(part, values));
    case 'or':
      return filter.parts.some((part) => matches(part, values));
    case 'not':
      return !matches(filter.part, values);
    case 'present':
      return values(filter.attribute).length > 0;
    case 'equal': {
      const assertedValue = filter.value.toLowerCase();
      return stringValues(filter.attribute).some((value) => value.toLowerCase() === assertedValue);
    }
    case 'like':
      return stringValues(filter.attribute).some((value) => matchesSubstrings(value, filter.pieces));
    case 'never':
      return false;
  }
}

function matchesSubstrings(value: string, pieces: readonly string[]): boolean {
  const text = value.toLowerCase();
  const [first = '', ...rest] = pieces.map((piece) => piece.toLowerCase());
  const last = rest.pop() ?? '';
  if (!text.startsWith(first)) return false;
  let offset = first.length;
  for (const piece of rest) {
    const found = text.indexOf(piece, offset);
    if (found === -1) return false;
    offset = found + piece.length;
  }
  return text.length - last.length >= offset && text.endsWith(last);
}
