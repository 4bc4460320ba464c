/**
 * A time stamp token (RFC 3161 §2.4.2): SignedData over TSTInfo, proving that some data existed at some time.
 *
 * Verifies the signature and that it covers the given data. Trust in the signer is decided elsewhere.
 */
import { createHash } from 'node:crypto';
import { readAlgorithm } from '#node/formats/crypto/asn1/algorithm-identifier.ts';
import { readOrNull } from '#node/formats/crypto/asn1/asn1-error.ts';
import { readBer } from '#node/formats/crypto/asn1/ber-reader.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import { TAG } from '#node/formats/crypto/asn1/tags.ts';
import { digestByOid } from '#node/formats/crypto/cms/digest-algorithm.ts';
import { readSigned } from '#node/formats/crypto/cms/read-signed.ts';
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';

/** A real TSTInfo is a few hundred octets. */
const INFO_BYTES_MAX = 64 * 1024;

export interface TimeStamp {
  /** Whole seconds. */
  readonly atMs: number;
  /** The signer's policy, as a dotted object identifier. */
  readonly policy: string;
  readonly nonce: bigint | null;
  /** The signer's certificate. */
  readonly certificate: X509Certificate;
  /** All certificates included in the token, in DER. */
  readonly certificates: readonly Uint8Array[];
}

/** Returns null if the token is malformed, covers other data, was altered, or uses a weak algorithm. */
export function readTimeStamp(token: Uint8Array, stampedData: Uint8Array): TimeStamp | null {
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  const report = readSigned({
    cms: [token],
    onContent: (chunk) => {
      bytes += chunk.length;
      if (bytes <= INFO_BYTES_MAX) chunks.push(Uint8Array.from(chunk));
    },
  });
  const certificate = report.signers[0]?.certificate ?? null;
  if (report.problem !== null || report.contentType !== OID.tstInfo || certificate === null) return null;
  const info = bytes > INFO_BYTES_MAX ? null : readOrNull(() => readTstInfo(Buffer.concat(chunks)));
  if (info === null) return null;
  const { hashOid, hash, ...rest } = info;
  const digest = digestByOid(hashOid);
  if (digest === null || digest.strength !== 'strong') return null;
  if (!createHash(digest.hash).update(stampedData).digest().equals(hash)) return null;
  return { ...rest, certificate, certificates: report.certificates };
}

interface TstInfo extends Pick<TimeStamp, 'atMs' | 'policy' | 'nonce'> {
  readonly hashOid: string;
  readonly hash: Uint8Array;
}

function readTstInfo(der: Uint8Array): TstInfo | null {
  const fields = readBer(der, TAG.sequence).children();
  if (fields.number() !== 1) return null;
  const policy = fields.oid();
  const imprint = fields.sequence();
  const hashOid = readAlgorithm(imprint).oid;
  const hash = imprint.octets();
  fields.next(TAG.integer); // Serial number
  const atMs = fields.next(TAG.generalizedTime).time();
  fields.optional(TAG.sequence); // Accuracy
  fields.optional(TAG.boolean); // Ordering
  const nonce = fields.optional(TAG.integer)?.integer() ?? null;
  return { hashOid, hash, policy, atMs, nonce };
}
