/**
 * Issues a certificate for signing OCSP answers in the name of one of our authorities (RFC 6960 §4.2.2.2), and for nothing
 * else.
 *
 * Nobody can ask whether the one who answers is revoked himself. So it says that nobody need try
 * (id-pkix-ocsp-nocheck), and ends soon.
 */

import { DAY_MS } from '#domain/kernel/time-units.ts';
import { nothing, oid, sequence } from '#node/formats/crypto/asn1/der-writer.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import type { Signer } from '../key-operations/port.ts';
import type { X509Certificate } from './certificate.ts';
import { extension, issueBelow, usageBits } from './certificate-content.ts';
import { writeName } from './distinguished-name.ts';

const VALIDITY_DAYS_MAX = 45; // A stolen key could deny revocations for so long.

export interface ResponderCertificateRequest {
  readonly issuer: X509Certificate;
  /** For people only. */
  readonly commonName: string;
  /** SubjectPublicKeyInfo, DER. */
  readonly publicKey: Uint8Array;
  readonly validityDays: number;
  readonly atMs: number;
}

/** Rejects with X509Error `profile-violation`. */
export async function issueResponderCertificate(
  request: ResponderCertificateRequest,
  sign: Signer,
): Promise<X509Certificate> {
  const { issuer, commonName, publicKey, validityDays, atMs } = request;
  const extensions = [
    extension(OID.basicConstraints, sequence(), 'critical'),
    extension(OID.keyUsage, usageBits('digitalSignature'), 'critical'),
    extension(OID.extendedKeyUsage, sequence(oid(OID.ocspSigning))),
    extension(OID.ocspNoCheck, nothing()),
  ];
  const subject = writeName([{ oid: OID.commonName, value: commonName }]);
  const parts = { subject, publicKey, validityDays, atMs, extensions };
  return issueBelow(issuer, parts, sign, responderProfileViolations);
}

function responderProfileViolations({ notBeforeMs, notAfterMs, extensions }: X509Certificate): string[] {
  const rules: [boolean, string][] = [
    [notAfterMs - notBeforeMs <= VALIDITY_DAYS_MAX * DAY_MS, 'valid for too long'],
    [extensions.basicConstraints?.ca !== true, 'a responder must not be a CA'],
    [extensions.extendedKeyUsage?.join() === OID.ocspSigning, 'for more than OCSP answers'],
    [extensions.keyUsage?.size === 1 && extensions.keyUsage.has('digitalSignature'), 'another key usage'],
    [extensions.ocspNoCheck, 'nobody can ask whether it is revoked'],
  ];
  return rules.filter(([holds]) => !holds).map(([, text]) => text);
}
