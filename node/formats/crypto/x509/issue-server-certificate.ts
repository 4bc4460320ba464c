/**
 * Issues a certificate for one of the gateway's TLS servers, or for a device that connects to it. It names only a host.
 *
 * It needs no public trust: mail servers accept any certificate for opportunistic TLS, and peers that verify it have
 * our root.
 */

import { DAY_MS } from '#domain/kernel/time-units.ts';
import { ia5String, implicit, oid, sequence } from '#node/formats/crypto/asn1/der-writer.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import type { Signer } from '../key-operations/port.ts';
import type { X509Certificate } from './certificate.ts';
import {
  authorityInfoAccess,
  distributionPoint,
  extension,
  issueSignedBy,
  type KeyToCertify,
  usageBits,
} from './certificate-content.ts';
import { writeName } from './distinguished-name.ts';
import { commonNameAttributes } from './issue-certificate.ts';
import { collectViolations } from './profile-rules.ts';
import { X509Error } from './x509-error.ts';

const VALIDITY_DAYS_MAX = 398; // The limit that browsers and mail servers apply to public CAs.

export interface ServerCertificateRequest extends KeyToCertify {
  readonly issuer: X509Certificate;
  /** Fully qualified, ASCII. */
  readonly hostname: string;
  /** Further names of the same server. */
  readonly aliases?: readonly string[];
  readonly crlUrl: string;
  readonly issuerUrl?: string | undefined;
  /** Issue a client certificate for a device instead of a server certificate. */
  readonly isForClient?: true;
}

/** RFC 1123 §2.1; no wildcards or IP addresses. */
const HOST_NAME = /^(?:[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?\.)*[a-z][a-z0-9-]{0,61}[a-z0-9]$/i;

export const isHostName = (text: string): boolean => text.length <= 253 && HOST_NAME.test(text);

/** Rejects with X509Error `profile-violation`. */
export async function issueServerCertificate(
  request: ServerCertificateRequest,
  sign: Signer,
): Promise<X509Certificate> {
  const { issuer, hostname, crlUrl, issuerUrl } = request;
  const purpose = request.isForClient ? OID.clientAuth : OID.serverAuth;
  const names = [hostname, ...(request.aliases ?? [])];
  if (!names.every(isHostName)) throw new X509Error('profile-violation', 'not a host name');
  const extensions = [
    extension(OID.basicConstraints, sequence(), 'critical'),
    extension(OID.keyUsage, usageBits('digitalSignature'), 'critical'),
    extension(OID.extendedKeyUsage, sequence(oid(purpose))),
    extension(OID.subjectAltName, sequence(...names.map((name) => implicit(2, ia5String(name))))),
    extension(OID.crlDistributionPoints, sequence(distributionPoint(crlUrl))),
    ...authorityInfoAccess({ issuerUrl }),
  ];
  const content = { ...request, subject: writeName(commonNameAttributes(hostname)), extensions };
  return issueSignedBy(issuer, content, sign, (certificate) => tlsProfileViolations(certificate, purpose));
}

function tlsProfileViolations(
  { notBeforeMs, notAfterMs, extensions }: X509Certificate,
  purpose: string,
): string[] {
  return collectViolations([
    [notAfterMs - notBeforeMs <= VALIDITY_DAYS_MAX * DAY_MS, 'valid for too long'],
    [extensions.basicConstraints?.ca !== true, 'it must not be a CA'],
    [extensions.extendedKeyUsage?.join() === purpose, 'for another use'],
    [extensions.keyUsage?.size === 1 && extensions.keyUsage.has('digitalSignature'), 'another key usage'],
    [extensions.unknownCritical.length === 0, 'an unknown critical extension'],
  ]);
}
