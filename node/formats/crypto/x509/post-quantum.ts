/** Detects post-quantum keys, which only recent clients support (RFC 9881, RFC 9935). */
import { readOrNull } from '#node/formats/crypto/asn1/asn1-error.ts';
import { readBer } from '#node/formats/crypto/asn1/ber-reader.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';

const POST_QUANTUM: ReadonlySet<string> = new Set([
  OID.mlDsa44,
  OID.mlDsa65,
  OID.mlDsa87,
  OID.mlKem512,
  OID.mlKem768,
  OID.mlKem1024,
]);

export function isPostQuantum(spki: Uint8Array): boolean {
  return POST_QUANTUM.has(readOrNull(() => readBer(spki).children().sequence().oid()) ?? '');
}
