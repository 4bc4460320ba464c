/**
 * Issues root and subordinate CA certificates.
 *
 * The content is checked by `ca-profile.ts` before signing, and the signature is verified before the certificate
 * is returned.
 */
import type { CaPurpose } from '#domain/pki/certificates/certificate-authority.ts';
import { boolean, type DerNode, integer, oid, sequence } from '#node/formats/crypto/asn1/der-writer.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import type { Signer } from '../key-operations/port.ts';
import { rootProfileViolations, subordinateProfileViolations } from './ca-profile.ts';
import type { X509Certificate } from './certificate.ts';
import {
  authorityInfoAccess,
  distributionPoint,
  extension,
  issueSelfSigned,
  issueSignedBy,
  type KeyToCertify,
  usageBits,
} from './certificate-content.ts';
import { writeName } from './distinguished-name.ts';

export interface CaName {
  readonly commonName: string;
  readonly organization: string;
  /** ISO 3166-1, or `XX` where none is set (S/MIME BR §7.1.4.2.2 n). */
  readonly country: string;
}

export interface SubordinateRequest extends CaName, KeyToCertify {
  readonly issuer: X509Certificate;
  readonly purpose: CaPurpose;
  /** The URLs of the issuer's CRL and certificate. */
  readonly crlUrl: string;
  readonly issuerUrl: string;
}

/** Rejects with X509Error `profile-violation`. */
export async function issueRoot(request: CaName & KeyToCertify, sign: Signer): Promise<X509Certificate> {
  const content = { ...request, subject: writeCaName(request) };
  return issueSelfSigned(content, sequence(boolean(true)), sign, rootProfileViolations);
}

/** Rejects with X509Error `profile-violation`. */
export async function issueSubordinate(request: SubordinateRequest, sign: Signer): Promise<X509Certificate> {
  const { issuer, purpose, crlUrl, issuerUrl } = request;
  const extensions = [
    ...subordinateExtensions(purpose),
    extension(OID.crlDistributionPoints, sequence(distributionPoint(crlUrl))),
    ...authorityInfoAccess({ issuerUrl }),
  ];
  const content = { ...request, subject: writeCaName(request), extensions };
  return issueSignedBy(issuer, content, sign, (unsigned) =>
    subordinateProfileViolations(unsigned, issuer, purpose),
  );
}

/** Restricts a CA to its purpose, with a path length of zero. The purpose `people` means S/MIME for users. */
export function subordinateExtensions(purpose: CaPurpose): DerNode[] {
  const usage = purpose === 'people' ? OID.emailProtection : OID.serverAuth;
  return [
    extension(OID.basicConstraints, sequence(boolean(true), integer(0)), 'critical'),
    // digitalSignature is for OCSP responses (S/MIME BR §7.1.2.2 e).
    extension(OID.keyUsage, usageBits('digitalSignature', 'keyCertSign', 'cRLSign'), 'critical'),
    extension(OID.extendedKeyUsage, sequence(oid(usage))),
    ...(purpose === 'people'
      ? [extension(OID.certificatePolicies, sequence(sequence(oid(OID.anyPolicy))))]
      : []),
  ];
}

export function writeCaName({ commonName, organization, country }: CaName): DerNode {
  return writeName([
    { oid: OID.countryName, value: country },
    { oid: OID.organizationName, value: organization },
    { oid: OID.commonName, value: commonName },
  ]);
}
