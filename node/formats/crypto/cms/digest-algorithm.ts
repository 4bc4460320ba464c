/** CMS digest algorithms and their policy: SHA-1 is never 'valid', and MD5 is rejected. */
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import type { HashName } from '../key-operations/port.ts';

export interface DigestAlgorithm {
  readonly hash: HashName | 'md5';
  readonly oid: string;
  /** The display name. */
  readonly displayName: string;
  readonly strength: 'strong' | 'weak' | 'forbidden';
}

const DIGESTS: readonly DigestAlgorithm[] = [
  { hash: 'sha256', oid: OID.sha256, displayName: 'SHA-256', strength: 'strong' },
  { hash: 'sha384', oid: OID.sha384, displayName: 'SHA-384', strength: 'strong' },
  { hash: 'sha512', oid: OID.sha512, displayName: 'SHA-512', strength: 'strong' },
  { hash: 'sha224', oid: OID.sha224, displayName: 'SHA-224', strength: 'strong' },
  { hash: 'sha1', oid: OID.sha1, displayName: 'SHA-1', strength: 'weak' },
  { hash: 'md5', oid: OID.md5, displayName: 'MD5', strength: 'forbidden' },
];

/** Broken digests, listed only so that they can be named. */
const BROKEN_DIGESTS: Readonly<Record<string, string>> = {
  [OID.md2]: 'MD2',
  '1.2.840.113549.2.4': 'MD4',
  '1.3.14.3.2.19': 'MDC2',
  '1.3.36.3.2.1': 'RIPEMD-160',
};

/** The name of a known broken digest, or null. */
export const brokenDigestName = (oid: string): string | null => BROKEN_DIGESTS[oid] ?? null;

const byOid = new Map(DIGESTS.map((digest) => [digest.oid, digest]));
const byHash = new Map(DIGESTS.map((digest) => [digest.hash, digest]));

export const digestByOid = (oid: string): DigestAlgorithm | null => byOid.get(oid) ?? null;

export const digestByName = (hash: HashName): DigestAlgorithm => byHash.get(hash) as DigestAlgorithm;

/** The content digest for signature schemes without a hash parameter: Ed25519 (RFC 8419 §3.1), ML-DSA (RFC 9882 §3.3). */
export const PURE_SCHEME_DIGEST: HashName = 'sha512';
