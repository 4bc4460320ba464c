/**
 * AlgorithmIdentifier (RFC 5280 §4.1.1.2): an object identifier and parameters that depend on it.
 */
import type { BerCursor } from './ber-reader.ts';
import { asn1Null, type Der, type DerNode, oid, sequence } from './der-writer.ts';

export interface AlgorithmIdentifier {
  readonly oid: string;
  /** The raw encoded parameters, or null if absent. An explicit NULL is kept as its two octets. */
  readonly parameters: Uint8Array | null;
}

/** `parameters`: `'absent'`, `'null'`, or encoded. */
export function algorithm(dottedOid: string, parameters: Der | 'absent' | 'null'): DerNode {
  if (parameters === 'absent') return sequence(oid(dottedOid));
  return sequence(oid(dottedOid), parameters === 'null' ? asn1Null() : parameters);
}

export function readAlgorithm(cursor: BerCursor): AlgorithmIdentifier {
  const fields = cursor.sequence();
  const dottedOid = fields.oid();
  const parameters = fields.atEnd ? null : fields.next().raw;
  fields.finish();
  return { oid: dottedOid, parameters };
}
