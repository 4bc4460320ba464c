/**
 * A time stamp (RFC 3161 §2.4.2): SignedData over TSTInfo, which says that some octets existed at some time.
 *
 * Says whether the stamp is right, and over these octets. Whether its authority is trusted is decided elsewhere.
 */
import { createHash } from 'node:crypto';
import { readAlgorithm } from '#node/formats/crypto/asn1/algorithm-identifier.ts';
import { Asn1Error } from '#node/formats/crypto/asn1/asn1-error.ts';
import { readBer } from '#node/formats/crypto/asn1/ber-reader.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import { TAG } from '#node/formats/crypto/asn1/tags.ts';
import { digestOf } from '#node/formats/crypto/cms/digest-algorithm.ts';
import { readSigned } from '#node/formats/crypto/cms/read-signed.ts';
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';

/** Real ones have some hundred octets. */
const INFO_BYTES_MAX = 64 * 1024;

export interface TimeStamp {
  /** Whole seconds. */
  readonly atMs: number;
  /** Of the authority, dotted. */
  readonly policy: string;
  readonly nonce: bigint | null;
  /** Who signed it. */
  readonly certificate: X509Certificate;
  /** DER, all that came with it. */
  readonly certificates: readonly Uint8Array[];
}

/** Null when it is none, is over other octets, was altered, or was made with a weak algorithm. */
export function readTimeStamp(token: Uint8Array, over: Uint8Array): TimeStamp | null {
  const pieces: Uint8Array[] = [];
  let bytes = 0;
  const report = readSigned({
    cms: [token],
    onContent: (piece) => {
      bytes += piece.length;
      if (bytes <= INFO_BYTES_MAX) pieces.push(Uint8Array.from(piece));
    },
  });
  const certificate = report.signers[0]?.certificate ?? null;
  if (report.problem !== null || report.contentType !== OID.tstInfo || certificate === null) return null;
  const info = bytes > INFO_BYTES_MAX ? null : readInfo(Buffer.concat(pieces));
  if (info === null) return null;
  const { hashOid, hash, ...rest } = info;
  const digest = digestOf(hashOid);
  if (digest === null || digest.strength !== 'fine') return null;
  if (!createHash(digest.hash).update(over).digest().equals(hash)) return null;
  return { ...rest, certificate, certificates: report.certificates };
}

interface Info extends Pick<TimeStamp, 'atMs' | 'policy' | 'nonce'> {
  readonly hashOid: string;
  readonly hash: Uint8Array;
}

function readInfo(der: Uint8Array): Info | null {
  try {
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
  } catch (error) {
    if (error instanceof Asn1Error) return null;
    throw error;
  }
}
