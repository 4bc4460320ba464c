/** Reads the CSR attributes of an EST server (RFC 7030 §4.5.2). Only those that concern the key are used. */

import { Asn1Error } from '#node/formats/crypto/asn1/asn1-error.ts';
import { type BerCursor, readBer } from '#node/formats/crypto/asn1/ber-reader.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import { TAG } from '#node/formats/crypto/asn1/tags.ts';
import type { KeyAlgorithm } from '#node/pki/keys/port.ts';

const CURVES: Readonly<Record<string, KeyAlgorithm>> = {
  [OID.p256]: { type: 'ec', curve: 'P-256' },
  [OID.p384]: { type: 'ec', curve: 'P-384' },
  [OID.p521]: { type: 'ec', curve: 'P-521' },
};
const RSA_BITS = [2048, 3072, 4096] as const;

/** `attributes` is DER. Returns null if it names no key that we can generate. */
export function parseRequestedKeyAlgorithm(attributes: Uint8Array): KeyAlgorithm | null {
  try {
    const cursor = readBer(attributes, TAG.sequence).children();
    while (!cursor.atEnd) {
      const item = cursor.next();
      // Some servers list the curve as a bare OID.
      const found = item.tag === TAG.oid ? CURVES[item.oid()] : readKeyAttribute(item.children());
      if (found) return found;
    }
  } catch (error) {
    if (!(error instanceof Asn1Error)) throw error;
  }
  return null;
}

function readKeyAttribute(attribute: BerCursor): KeyAlgorithm | undefined {
  const type = attribute.oid();
  const values = attribute.set();
  if (values.atEnd) return undefined;
  if (type === OID.ecPublicKey) return CURVES[values.oid()];
  if (type !== OID.rsaEncryption) return undefined;
  const requested = values.number();
  const bits = RSA_BITS.find((item) => item >= requested);
  return bits && { type: 'rsa', bits };
}
