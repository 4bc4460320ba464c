/** What an EST server wants of a request (RFC 7030 §4.5.2), as far as a key can follow it. */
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

/** `attributes`: DER. Null: it names no key that can be made here. */
export function keyIn(attributes: Uint8Array): KeyAlgorithm | null {
  try {
    const inside = readBer(attributes, TAG.sequence).children();
    while (!inside.atEnd) {
      const one = inside.next();
      // Some name the curve alone, beside the attributes.
      const found = one.tag === TAG.oid ? CURVES[one.oid()] : keyOf(one.children());
      if (found) return found;
    }
  } catch (error) {
    if (!(error instanceof Asn1Error)) throw error;
  }
  return null;
}

function keyOf(attribute: BerCursor): KeyAlgorithm | undefined {
  const type = attribute.oid();
  const values = attribute.set();
  if (values.atEnd) return undefined;
  if (type === OID.ecPublicKey) return CURVES[values.oid()];
  if (type !== OID.rsaEncryption) return undefined;
  const wanted = values.number();
  const bits = RSA_BITS.find((one) => one >= wanted);
  return bits && { type: 'rsa', bits };
}
