/** Reads, compares (RFC 5280 §7.1), formats and writes distinguished names (§4.1.2.4). */
import { readOrNull } from '#node/formats/crypto/asn1/asn1-error.ts';
import type { BerCursor, BerElement } from '#node/formats/crypto/asn1/ber-reader.ts';
import {
  type DerNode,
  ia5String,
  oid,
  printableString,
  sequence,
  setOf,
  utf8String,
} from '#node/formats/crypto/asn1/der-writer.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import { malformed } from './x509-error.ts';

export interface NameAttribute {
  readonly oid: string;
  readonly value: string;
}

export interface DistinguishedName {
  readonly der: Uint8Array;
  /** The relative distinguished names (RDNs) in order. Nearly all have a single attribute. */
  readonly rdns: readonly (readonly NameAttribute[])[];
  /** One key per relative name; two names are equal when all keys are. */
  readonly keys: readonly string[];
  /** All keys in one, for maps. */
  readonly key: string;
}

const SHORT_NAMES: Readonly<Record<string, string>> = {
  '2.5.4.3': 'CN',
  '2.5.4.4': 'SN',
  '2.5.4.5': 'serialNumber',
  '2.5.4.6': 'C',
  '2.5.4.7': 'L',
  '2.5.4.8': 'ST',
  '2.5.4.9': 'street',
  '2.5.4.10': 'O',
  '2.5.4.11': 'OU',
  '2.5.4.12': 'title',
  '2.5.4.42': 'GN',
  '2.5.4.65': 'pseudonym',
  '2.5.4.97': 'organizationIdentifier',
  '0.9.2342.19200300.100.1.25': 'DC',
  '0.9.2342.19200300.100.1.1': 'UID',
  [OID.emailAddress]: 'emailAddress',
};

const ATTRIBUTES_MAX = 64; // Real names have fewer than 12, and normalising each is expensive.

export function readName(element: BerElement): DistinguishedName {
  const rdns: NameAttribute[][] = [];
  const reader = element.children();
  while (!reader.atEnd) {
    const set = reader.set();
    const attributes: NameAttribute[] = [];
    while (!set.atEnd) attributes.push(readAttribute(set.sequence()));
    if (attributes.length === 0) throw malformed('an empty relative name');
    rdns.push(attributes);
    if (rdns.length > ATTRIBUTES_MAX || attributes.length > ATTRIBUTES_MAX)
      throw malformed('name has too many attributes');
  }
  const keys = rdns.map(rdnKey);
  return { der: element.raw, rdns, keys, key: keys.join(',') };
}

/** The key of one relative name. Appending it to the parent's key after a comma gives the full name's key. */
export function readRdnKey(set: BerCursor): string {
  const attributes: NameAttribute[] = [];
  while (!set.atEnd) attributes.push(readAttribute(set.sequence()));
  if (attributes.length === 0 || attributes.length > ATTRIBUTES_MAX) throw malformed('invalid relative name');
  return rdnKey(attributes);
}

const rdnKey = (attributes: readonly NameAttribute[]): string =>
  attributes.map(attributeKey).sort().join('+');

function readAttribute(reader: BerCursor): NameAttribute {
  const type = reader.oid();
  const value = reader.next();
  reader.finish();
  return { oid: type, value: stringOrHex(value) };
}

/** A non-string value becomes hex, which equals only itself. */
function stringOrHex(value: BerElement): string {
  return readOrNull(() => value.text()) ?? `#${Buffer.from(value.raw).toString('hex')}`;
}

/** RFC 5280 §7.1: case and the amount of white space do not matter, nor does the string type. */
function attributeKey({ oid: type, value }: NameAttribute): string {
  const plain = /^[\x21-\x7e]*$/.test(value) ? value : value.normalize('NFKC').replace(/\s+/g, ' ').trim();
  return `${type}=${JSON.stringify(plain.toLowerCase())}`;
}

/** For display only, never for decisions. Most specific part first (RFC 4514 §2.1), with control characters shown as `?`. */
export function formatDn(name: DistinguishedName): string {
  return name.rdns
    .map((attributes) => attributes.map(formatAttribute).join('+'))
    .reverse()
    .join(', ');
}

function formatAttribute({ oid: type, value }: NameAttribute): string {
  const clean = value.replace(/[\p{C}\p{Zl}\p{Zp}]/gu, '?').replace(/[",+=\\<>;]/g, '\\$&');
  return `${SHORT_NAMES[type] ?? type}=${clean}`;
}

export function attributeValues(name: DistinguishedName, type: string): string[] {
  return name.rdns.flat().flatMap((attribute) => (attribute.oid === type ? [attribute.value] : []));
}

/** Writes one attribute per relative name, with the string type that RFC 5280 appendix A requires. */
export function writeName(attributes: readonly NameAttribute[]): DerNode {
  return sequence(
    ...attributes.map(({ oid: type, value }) =>
      setOf([sequence(oid(type), encodeAttributeValue(type, value))]),
    ),
  );
}

function encodeAttributeValue(type: string, value: string): DerNode {
  if (type === OID.emailAddress) return ia5String(value);
  if (type === OID.countryName || type === OID.serialNumber) return printableString(value);
  return utf8String(value);
}
