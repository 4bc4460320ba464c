/**
 * Writes and signs OCSP responses (RFC 6960 §4.2) in the lightweight profile that caches and small clients expect (RFC
 * 5019 §2.2).
 */
import { createHash, type KeyObject, sign } from 'node:crypto';
import {
  asn1Null,
  bitString,
  type DerNode,
  encodeDer,
  enumerated,
  explicit,
  generalizedTime,
  implicit,
  octetString,
  oid,
  sequence,
} from '#node/formats/crypto/asn1/der-writer.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import { extractKeyBits, type X509Certificate } from './certificate.ts';
import { extension, schemeForIssuer } from './certificate-content.ts';
import { type CertificateId, writeCertificateId } from './ocsp-request.ts';
import type { OcspCertStatus } from './ocsp-response.ts';
import { reasonToCode } from './revocation.ts';
import { writeSignatureAlgorithm } from './signature-algorithm.ts';

/** §4.2.1, by number. */
const ERROR_STATUSES = {
  'malformed-request': 1,
  'internal-error': 2,
  'try-later': 3,
  unauthorized: 6,
} as const;
export type OcspErrorStatus = keyof typeof ERROR_STATUSES;

export interface OcspStatusEntry {
  readonly id: CertificateId;
  readonly status: OcspCertStatus;
}

export interface OcspSigner {
  readonly key: KeyObject;
  readonly certificate: X509Certificate;
  /** Issuer certificates that the client may not have. */
  readonly chain: readonly X509Certificate[];
}

export const writeOcspErrorResponse = (refusal: OcspErrorStatus): Buffer =>
  encodeDer(sequence(enumerated(ERROR_STATUSES[refusal])));

export function writeOcspResponse(
  entries: readonly OcspStatusEntry[],
  { key, certificate, chain }: OcspSigner,
  times: { readonly thisUpdateMs: number; readonly nextUpdateMs: number; readonly nonce: Uint8Array | null },
): Buffer {
  const { thisUpdateMs, nextUpdateMs, nonce } = times;
  const writeSingleResponse = ({ id, status }: OcspStatusEntry): DerNode =>
    sequence(
      writeCertificateId(id),
      writeStatus(status),
      generalizedTime(thisUpdateMs),
      explicit(0, generalizedTime(nextUpdateMs)),
    );
  const data = encodeDer(
    sequence(
      explicit(2, octetString(createHash('sha1').update(extractKeyBits(certificate.spki)).digest())),
      generalizedTime(thisUpdateMs),
      sequence(...entries.map(writeSingleResponse)),
      ...(nonce ? [explicit(1, sequence(extension(OID.ocspNonce, octetString(nonce))))] : []),
    ),
  );
  const scheme = schemeForIssuer(certificate);
  const signature = sign('hash' in scheme ? scheme.hash : null, data, key);
  const certificates = sequence(...[certificate, ...chain].map(({ der }) => der));
  const basic = sequence(
    data,
    writeSignatureAlgorithm(scheme),
    bitString(signature),
    explicit(0, certificates),
  );
  const bytes = sequence(oid(OID.ocspBasic), octetString(encodeDer(basic)));
  return encodeDer(sequence(enumerated(0), explicit(0, bytes)));
}

function writeStatus(status: OcspCertStatus): DerNode {
  if (status.kind !== 'revoked') return implicit(status.kind === 'good' ? 0 : 2, asn1Null());
  const { atMs, reason } = status;
  const reasonField = reason === 'unspecified' ? [] : [explicit(0, enumerated(reasonToCode(reason)))];
  return implicit(1, sequence(generalizedTime(atMs), ...reasonField));
}
