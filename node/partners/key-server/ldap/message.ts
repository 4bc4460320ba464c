/** Parses LDAP requests and encodes responses (RFC 4511). Malformed input throws Asn1Error. */
import { Asn1Error } from '#node/formats/crypto/asn1/asn1-error.ts';
import { type BerCursor, type BerElement, readBer } from '#node/formats/crypto/asn1/ber-reader.ts';
import {
  boolean,
  type Der,
  encodeDer,
  enumerated,
  integer,
  octetString,
  sequence,
  set,
  tlv,
} from '#node/formats/crypto/asn1/der-writer.ts';
import { TAG } from '#node/formats/crypto/asn1/tags.ts';
import { decodeUtf8, type Filter, readFilter } from './filter.ts';

/** A search for 20 addresses takes 3 KB. */
const MESSAGE_BYTES_MAX = 16 * 1024;

/** RFC 4511 §4.1.9 */
export const RESULT = {
  success: 0,
  operationsError: 1,
  protocolError: 2,
  sizeLimitExceeded: 4,
  authMethodNotSupported: 7,
  adminLimitExceeded: 11,
  unavailableCriticalExtension: 12,
  invalidCredentials: 49,
  busy: 51,
  unavailable: 52,
  unwillingToPerform: 53,
} as const;

export type ResultCode = (typeof RESULT)[keyof typeof RESULT];

export interface SearchRequest {
  readonly kind: 'search';
  readonly base: string;
  readonly scope: 'base' | 'subtree';
  /** 0 means no limit. */
  readonly sizeLimit: number;
  readonly typesOnly: boolean;
  readonly filter: Filter;
  /** As requested; empty means all. */
  readonly attributes: readonly string[];
}

export type LdapRequest =
  | SearchRequest
  /** `password`: null for SASL. */
  | {
      readonly kind: 'bind';
      readonly version: number;
      readonly name: string;
      readonly password: string | null;
    }
  | { readonly kind: 'extended'; readonly name: string }
  | { readonly kind: 'unbind' | 'abandon' }
  /** All modifications, and compare. */
  | { readonly kind: 'refused' };

export interface LdapMessage {
  readonly id: number;
  readonly request: LdapRequest;
  readonly responseTag: number;
  readonly controls: readonly { readonly type: string; readonly critical: boolean }[];
}

const ID_MAX = 2 ** 31 - 1;
const NOTICE_OF_DISCONNECTION = '1.3.6.1.4.1.1466.20036';

const TAG_CLASS_MASK = 0xc0;
const APPLICATION_CLASS = 0x40;
const APPLICATION_CONSTRUCTED = 0x60;
const SEARCH_RESULT_DONE = 5;
const SEARCH_RESULT_ENTRY_TAG = 0x64; // [APPLICATION 4]
const EXTENDED_RESPONSE_TAG = 0x78; // [APPLICATION 24]
const CONTROLS_TAG = 0xa0; // [0]
const RESPONSE_NAME_TAG = 0x8a; // [10]

const tagNumber = (tag: number): number => tag & 0x1f;

/** The size of the first message, or null if its header is incomplete. */
export function peekMessageSize(bytes: Uint8Array): number | null {
  const [tag, first] = bytes;
  if (tag === undefined || first === undefined) return null;
  if (tag !== TAG.sequence) throw new Asn1Error('malformed', 'not an LDAP message');
  const lengthBytes = first < 0x80 ? 0 : first & 0x7f;
  if (first === 0x80 || lengthBytes > 4) throw new Asn1Error('unsupported', 'invalid LDAP message length');
  if (bytes.length < 2 + lengthBytes) return null;
  let length = first < 0x80 ? first : 0;
  for (let i = 0; i < lengthBytes; i++) length = length * 256 + (bytes[2 + i] as number);
  if (length > MESSAGE_BYTES_MAX) throw new Asn1Error('too-large', 'LDAP message');
  return 2 + lengthBytes + length;
}

export function readMessage(bytes: Uint8Array): LdapMessage {
  const message = readBer(bytes, TAG.sequence).children();
  const id = message.number();
  if (id < 1 || id > ID_MAX) throw new Asn1Error('malformed', 'invalid LDAP message ID');
  const operation = message.next();
  const controls = message.optionalContext(0);
  message.finish();
  const request = parseRequest(operation);
  return {
    id,
    request,
    responseTag: toResponseTag(operation.tag),
    controls: controls ? readControls(controls.children()) : [],
  };
}

/** [APPLICATION n] of each operation (§4.2 and following). */
const OPERATION = {
  bind: 0,
  unbind: 2,
  search: 3,
  modify: 6,
  add: 8,
  delete: 10,
  rename: 12,
  compare: 14,
  abandon: 16,
  extended: 23,
};

/** A search ends with [APPLICATION 5]; every other response has the request's number plus one. */
const toResponseTag = (tag: number): number =>
  APPLICATION_CONSTRUCTED | (tagNumber(tag) === OPERATION.search ? SEARCH_RESULT_DONE : tagNumber(tag) + 1);

function parseRequest(operation: BerElement): LdapRequest {
  if ((operation.tag & TAG_CLASS_MASK) !== APPLICATION_CLASS)
    throw new Asn1Error('malformed', 'unknown LDAP operation');
  switch (tagNumber(operation.tag)) {
    case OPERATION.bind: {
      const fields = operation.children();
      const version = fields.number();
      const name = decodeUtf8(fields.octets());
      const simple = fields.optionalContext(0);
      return { kind: 'bind', version, name, password: simple && decodeUtf8(simple.octets()) };
    }
    case OPERATION.search:
      return readSearch(operation.children());
    case OPERATION.extended:
      return { kind: 'extended', name: decodeUtf8(operation.children().next().octets()) };
    case OPERATION.unbind:
      return { kind: 'unbind' };
    case OPERATION.abandon:
      return { kind: 'abandon' };
    case OPERATION.modify:
    case OPERATION.add:
    case OPERATION.delete:
    case OPERATION.rename:
    case OPERATION.compare:
      return { kind: 'refused' };
    default:
      throw new Asn1Error('malformed', 'unknown LDAP operation');
  }
}

function readSearch(fields: BerCursor): SearchRequest {
  const base = decodeUtf8(fields.octets());
  const scope = fields.next(TAG.enumerated).number() === 0 ? 'base' : 'subtree';
  fields.next(TAG.enumerated); // There are no aliases.
  const sizeLimit = fields.number();
  fields.number(); // The time limit is ignored, since no search takes a second.
  const typesOnly = fields.next(TAG.boolean).boolean();
  const filter = readFilter(fields.next());
  const attributes: string[] = [];
  const list = fields.sequence();
  while (!list.atEnd) attributes.push(decodeUtf8(list.octets()));
  return { kind: 'search', base, scope, sizeLimit, typesOnly, filter, attributes };
}

function readControls(list: BerCursor): LdapMessage['controls'] {
  const controls: { type: string; critical: boolean }[] = [];
  while (!list.atEnd) {
    const control = list.sequence();
    const type = decodeUtf8(control.octets());
    controls.push({ type, critical: control.optional(TAG.boolean)?.boolean() ?? false });
  }
  return controls;
}

const ldapString = (value: string): Der => octetString(Buffer.from(value, 'utf8'));

/** `controls` are already encoded. */
export function resultMessage(
  id: number,
  tag: number,
  code: ResultCode,
  detail: string,
  controls: readonly Der[] = [],
): Buffer {
  const result = tlv(tag, enumerated(code), ldapString(''), ldapString(detail));
  const encodedControls = controls.length === 0 ? [] : [tlv(CONTROLS_TAG, ...controls)];
  return encodeDer(sequence(integer(id), result, ...encodedControls));
}

export interface Entry {
  readonly dn: string;
  readonly attributes: readonly (readonly [name: string, values: readonly (string | Uint8Array)[]])[];
}

export function entryMessage(id: number, { dn, attributes }: Entry): Buffer {
  const list = attributes.map(([name, values]) => {
    const bytes = values.map((value) => (typeof value === 'string' ? ldapString(value) : octetString(value)));
    return sequence(ldapString(name), set(...bytes));
  });
  return encodeDer(sequence(integer(id), tlv(SEARCH_RESULT_ENTRY_TAG, ldapString(dn), sequence(...list))));
}

/** All results fit on one page (RFC 2696 §2). */
export const PAGED_RESULTS = '1.2.840.113556.1.4.319';
export const singlePageControl = (): Der =>
  sequence(ldapString(PAGED_RESULTS), boolean(false), octetString(sequence(integer(0), octetString())));

/** Sent before the server disconnects a client that does not speak LDAP (§4.4.1). */
export function noticeOfDisconnection(code: ResultCode, detail: string): Buffer {
  const name = tlv(RESPONSE_NAME_TAG, Buffer.from(NOTICE_OF_DISCONNECTION, 'latin1'));
  return encodeDer(
    sequence(
      integer(0),
      tlv(EXTENDED_RESPONSE_TAG, enumerated(code), ldapString(''), ldapString(detail), name),
    ),
  );
}
