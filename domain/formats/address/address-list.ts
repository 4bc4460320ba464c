/**
 * Parses address fields (RFC 5322 §3.4): mailbox lists, groups, display names and the single From address.
 *
 * This module reads the list structure and passes each address to the strict parser. One invalid address invalidates
 * the whole list. Display names are for display only and never affect a decision. A comment next to an address is
 * treated as an old-style display name; a comment inside an address is rejected.
 */

import { decodeEncodedWords } from '#domain/formats/mime/encoded-word.ts';
import { endOfComment, endOfQuoted } from '#domain/formats/mime/parameters.ts';
import { trimCharacters } from '#domain/formats/mime/text.ts';
import { type Address, type AddressRefusal, parseMailbox } from './address.ts';

interface Field {
  readonly key: string;
  readonly value: string;
}

interface ListedMailbox {
  readonly address: Address;
  /** The decoded display name, without control characters. Empty if there is none. */
  readonly name: string;
}

type AddressListResult =
  | { readonly ok: true; readonly mailboxes: readonly ListedMailbox[]; readonly hasGroup: boolean }
  | { readonly ok: false; readonly reason: AddressRefusal };

type FromRefusal =
  'from-missing' | 'from-several-fields' | 'from-several-addresses' | 'from-group' | 'from-malformed';

type FromResult =
  | { readonly ok: true; readonly address: Address; readonly name: string }
  | { readonly ok: false; readonly reason: FromRefusal; readonly addressError: AddressRefusal | null };

/**
 * Returns the single From address of a message, or the reason why there is none. Every From field counts, wherever it
 * appears. RFC 5322 §3.6.2 allows several authors and RFC 6854 allows groups, but a signature cannot vouch for either.
 */
export function parseFrom(fields: Iterable<Field>): FromResult {
  let from: Field | null = null;
  for (const field of fields) {
    if (field.key !== 'from') continue;
    if (from !== null) return { ok: false, reason: 'from-several-fields', addressError: null };
    from = field;
  }
  if (from === null) return { ok: false, reason: 'from-missing', addressError: null };
  const list = parseAddressField(from);
  if (!list.ok) return { ok: false, reason: 'from-malformed', addressError: list.reason };
  if (list.hasGroup) return { ok: false, reason: 'from-group', addressError: null };
  if (list.mailboxes.length > 1) return { ok: false, reason: 'from-several-addresses', addressError: null };
  const mailbox = list.mailboxes[0];
  if (mailbox === undefined) return { ok: false, reason: 'from-malformed', addressError: 'empty' };
  return { ok: true, address: mailbox.address, name: mailbox.name };
}

const listCache = new WeakMap<Field, AddressListResult>();

/** Cached, because several stages read the same field. */
export function parseAddressField(field: Field): AddressListResult {
  const list = listCache.get(field) ?? parseAddressList(field.value);
  listCache.set(field, list);
  return list;
}

/** Parses an unfolded field value and flattens groups. An empty value gives an empty list. */
export function parseAddressList(value: string): AddressListResult {
  const mailboxes: ListedMailbox[] = [];
  let hasGroup = false;
  let inGroup = false;
  let position = 0;
  while (position < value.length) {
    const element = readElement(value, position);
    if (element === null) return refuseList('list-syntax');
    position = element.end + 1;
    if (element.separator === ':') {
      if (inGroup || element.angle !== null || element.bare.trim() === '') return refuseList('list-syntax');
      hasGroup = true;
      inGroup = true;
      continue;
    }
    if (element.separator === ';' && !inGroup) return refuseList('list-syntax');
    if (element.separator === ';') inGroup = false;
    if (isEmptyElement(element)) continue;
    const mailbox = readMailbox(element);
    if (!('address' in mailbox)) return mailbox;
    mailboxes.push(mailbox);
  }
  if (inGroup) return refuseList('list-syntax');
  return { ok: true, mailboxes, hasGroup };
}

const refuseList = (reason: AddressRefusal) => ({ ok: false, reason }) as const;

/** The text between two separators. In `bare`, each comment is replaced by `(`, which no address may contain. */
interface ListElement {
  bare: string;
  /** The unquoted text outside comments and angle brackets, which forms the display name. */
  words: string;
  /** The text between angle brackets, if any. */
  angle: string | null;
  comment: string;
  separator: ',' | ':' | ';' | '';
  end: number;
}

/** RFC 5322 §4.4 allows empty elements: only white space and comments between commas. */
const isEmptyElement = ({ angle, bare }: ListElement): boolean => angle === null && !/[^( \t]/.test(bare);

function readElement(value: string, start: number): ListElement | null {
  const element: ListElement = {
    bare: '',
    words: '',
    angle: null,
    comment: '',
    separator: '',
    end: value.length,
  };
  for (let i = start; i < value.length; i += 1) {
    const c = value[i]!;
    if (c === '(') {
      const end = endOfComment(value, i);
      if (end === value.length) return null;
      element.comment ||= value.slice(i + 1, end);
      element.bare += '(';
      i = end;
    } else if (c === '"') {
      const end = endOfQuoted(value, i);
      if (end === value.length || element.angle !== null) return null;
      element.bare += value.slice(i, end + 1);
      element.words += value.slice(i + 1, end).replace(/\\(.)/g, '$1');
      i = end;
    } else if (c === '<') {
      const end = endOfAngle(value, i);
      if (end === -1 || element.angle !== null) return null;
      element.angle = value.slice(i + 1, end);
      i = end;
    } else if (c === '[' && element.angle === null) {
      // The colons in a domain literal do not start a group.
      const end = value.indexOf(']', i);
      if (end === -1) return null;
      element.bare += value.slice(i, end + 1);
      i = end;
    } else if (c === ',' || c === ':' || c === ';') {
      return { ...element, separator: c, end: i };
    } else if (element.angle !== null && c !== ' ' && c !== '\t') {
      return null; // Only white space and comments may follow `>`.
    } else {
      element.bare += c;
      element.words += c;
    }
  }
  return element;
}

function readMailbox(element: ListElement): ListedMailbox | ReturnType<typeof refuseList> {
  if (element.angle !== null) {
    const inAngle = trimCharacters(element.angle);
    // Some parsers take an address in an unquoted display name for the real one, so it must be quoted or identical.
    const unquoted = element.bare.replace(/"(?:[^"\\]|\\.)*"/g, '').trim();
    if (unquoted.includes('@') && unquoted !== inAngle) return refuseList('several-at');
    const result = parseMailbox(inAngle);
    if (!result.ok) return result;
    return {
      address: result.address,
      name: decodeDisplayName(element.words) || decodeDisplayName(element.comment),
    };
  }
  const result = parseMailbox(trimCharacters(element.bare, '( \t'));
  return result.ok ? { address: result.address, name: decodeDisplayName(element.comment) } : result;
}

function decodeDisplayName(text: string): string {
  return decodeEncodedWords(text)
    .replace(/[\u0000-\u001f\u007f-\u009f]+/g, ' ')
    .replace(/ {2,}/g, ' ')
    .trim();
}

function endOfAngle(value: string, start: number): number {
  for (let i = start + 1; i < value.length; i += 1) {
    if (value[i] === '"') {
      const end = endOfQuoted(value, i);
      if (end === value.length) return -1;
      i = end;
    } else if (value[i] === '<') return -1;
    else if (value[i] === '>') return i;
  }
  return -1;
}
