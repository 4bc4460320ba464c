/**
 * Issues root and subordinate CA certificates.
 *
 * The content is checked by `authority-profile.ts` before signing, and the signature is verified before the certificate
 * is returned.
 */
import { createPublicKey } from 'node:crypto';
import type { AuthorityPurpose } from '#domain/pki/certificates/authority.ts';
import {
  boolean,
  type DerNode,
  integer,
  octetString,
  oid,
  sequence,
} from '#node/formats/crypto/asn1/der-writer.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import type { Signer } from '../key-operations/port.ts';
import { rootProfileViolations, subordinateProfileViolations } from './authority-profile.ts';
import type { X509Certificate } from './certificate.ts';
import {
  certificateContent,
  distributionPoint,
  extension,
  issueBelow,
  issuerAccess,
  keyIdentifier,
  schemeForKey,
  signChecked,
  usageBits,
  validityFrom,
  verified,
} from './certificate-content.ts';
import { writeName } from './distinguished-name.ts';

export interface AuthorityName {
  readonly commonName: string;
  readonly organization: string;
  /** ISO 3166-1, or `XX` where none is set (S/MIME BR §7.1.4.2.2 n). */
  readonly country: string;
}

export interface RootRequest extends AuthorityName {
  /** SubjectPublicKeyInfo, DER. */
  readonly publicKey: Uint8Array;
  readonly validityDays: number;
  readonly atMs: number;
}

export interface SubordinateRequest extends RootRequest {
  readonly issuer: X509Certificate;
  readonly purpose: AuthorityPurpose;
  /** The URLs of the issuer's CRL and certificate. */
  readonly crlUrl: string;
  readonly issuerUrl: string;
}

/** Rejects with X509Error `profile-violation`. */
export async function issueRoot(request: RootRequest, sign: Signer): Promise<X509Certificate> {
  const { publicKey, validityDays, atMs } = request;
  const name = nameOfAuthority(request);
  const scheme = schemeForKey(createPublicKey({ key: Buffer.from(publicKey), format: 'der', type: 'spki' }));
  const validity = validityFrom(atMs, validityDays, Number.POSITIVE_INFINITY);
  const extensions = [
    extension(OID.basicConstraints, sequence(boolean(true)), 'critical'),
    extension(OID.keyUsage, usageBits('keyCertSign', 'cRLSign'), 'critical'),
    extension(OID.subjectKeyIdentifier, octetString(keyIdentifier(publicKey))),
  ];
  const tbs = certificateContent({ issuer: name, subject: name, validity, publicKey, extensions, scheme });
  const root = await signChecked(tbs, scheme, sign, rootProfileViolations);
  return verified(root, root);
}

/** Rejects with X509Error `profile-violation`. */
export async function issueSubordinate(request: SubordinateRequest, sign: Signer): Promise<X509Certificate> {
  const { issuer, purpose, publicKey, validityDays, atMs, crlUrl, issuerUrl } = request;
  const extensions = [
    ...subordinateExtensions(purpose),
    extension(OID.crlDistributionPoints, sequence(distributionPoint(crlUrl))),
    ...issuerAccess({ issuerUrl }),
  ];
  const parts = { subject: nameOfAuthority(request), publicKey, validityDays, atMs, extensions };
  return issueBelow(issuer, parts, sign, (draft) => subordinateProfileViolations(draft, issuer, purpose));
}

/** Restricts a CA to its purpose, with a path length of zero. */
export function subordinateExtensions(purpose: AuthorityPurpose): DerNode[] {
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

export function nameOfAuthority({ commonName, organization, country }: AuthorityName): DerNode {
  return writeName([
    { oid: OID.countryName, value: country },
    { oid: OID.organizationName, value: organization },
    { oid: OID.commonName, value: commonName },
  ]);
}
