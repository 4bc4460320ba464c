/** GeneralName (RFC 5280 §4.2.1.6) with SmtpUTF8Mailbox (RFC 9598), as used in alternative names and name constraints. */
import type { BerCursor, BerElement } from '#node/formats/crypto/asn1/ber-reader.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import { CONSTRUCTED, constructedTag, primitiveTag, TAG } from '#node/formats/crypto/asn1/tags.ts';
import { type DistinguishedName, readName } from './distinguished-name.ts';
import { malformed } from './x509-error.ts';

export type GeneralName =
  | { readonly kind: 'rfc822' | 'smtp-utf8' | 'dns' | 'uri'; readonly value: string }
  | { readonly kind: 'ip'; readonly octets: Uint8Array }
  | { readonly kind: 'directory'; readonly name: DistinguishedName }
  /** An unsupported form, identified by `value`. */
  | { readonly kind: 'other'; readonly value: string };

const NAMES_MAX = 1000; // Email certificates have a handful; the limit prevents denial of service.

export function readGeneralNames(cursor: BerCursor): GeneralName[] {
  const names: GeneralName[] = [];
  while (!cursor.atEnd) {
    names.push(readGeneralName(cursor.next()));
    if (names.length > NAMES_MAX) throw malformed('too many names');
  }
  return names;
}

export function readGeneralName(element: BerElement): GeneralName {
  const text = (): string => element.text(TAG.ia5String);
  switch (element.tag & ~CONSTRUCTED) {
    case primitiveTag(0):
      return readOtherName(element.children());
    case primitiveTag(1):
      return { kind: 'rfc822', value: text() };
    case primitiveTag(2):
      return { kind: 'dns', value: text() };
    case primitiveTag(4):
      return { kind: 'directory', name: readName(element.children().next(TAG.sequence)) };
    case primitiveTag(6):
      return { kind: 'uri', value: text() };
    case primitiveTag(7):
      return { kind: 'ip', octets: element.octets() };
    default:
      return { kind: 'other', value: `[${element.tag & 0x1f}]` };
  }
}

function readOtherName(cursor: BerCursor): GeneralName {
  const type = cursor.oid();
  if (type !== OID.smtpUtf8Mailbox) return { kind: 'other', value: type };
  const value = cursor.next(constructedTag(0)).children();
  return { kind: 'smtp-utf8', value: value.next(TAG.utf8String).text() };
}
