/**
 * Issues a delegated OCSP signing certificate for one of our CAs (RFC 6960 §4.2.2.2).
 *
 * A responder cannot vouch for its own revocation status, so the certificate has id-pkix-ocsp-nocheck and a short
 * lifetime.
 */

import { DAY_MS } from '#domain/kernel/time-units.ts';
import { asn1Null, oid, sequence } from '#node/formats/crypto/asn1/der-writer.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import type { Signer } from '../key-operations/port.ts';
import type { X509Certificate } from './certificate.ts';
import { extension, issueSignedBy, type KeyToCertify, usageBits } from './certificate-content.ts';
import { writeName } from './distinguished-name.ts';
import { collectViolations } from './profile-rules.ts';

const VALIDITY_DAYS_MAX = 45; // How long a stolen key could hide revocations.

export interface ResponderCertificateRequest extends KeyToCertify {
  readonly issuer: X509Certificate;
  /** For display only. */
  readonly commonName: string;
}

/** Rejects with X509Error `profile-violation`. */
export async function issueResponderCertificate(
  request: ResponderCertificateRequest,
  sign: Signer,
): Promise<X509Certificate> {
  const { issuer, commonName } = request;
  const extensions = [
    extension(OID.basicConstraints, sequence(), 'critical'),
    extension(OID.keyUsage, usageBits('digitalSignature'), 'critical'),
    extension(OID.extendedKeyUsage, sequence(oid(OID.ocspSigning))),
    extension(OID.ocspNoCheck, asn1Null()),
  ];
  const subject = writeName([{ oid: OID.commonName, value: commonName }]);
  return issueSignedBy(issuer, { ...request, subject, extensions }, sign, responderProfileViolations);
}

function responderProfileViolations({ notBeforeMs, notAfterMs, extensions }: X509Certificate): string[] {
  return collectViolations([
    [notAfterMs - notBeforeMs <= VALIDITY_DAYS_MAX * DAY_MS, 'valid for too long'],
    [extensions.basicConstraints?.ca !== true, 'a responder must not be a CA'],
    [extensions.extendedKeyUsage?.join() === OID.ocspSigning, 'not restricted to OCSP signing'],
    [extensions.keyUsage?.size === 1 && extensions.keyUsage.has('digitalSignature'), 'another key usage'],
    [extensions.ocspNoCheck, 'no OCSP no-check extension'],
  ]);
}
