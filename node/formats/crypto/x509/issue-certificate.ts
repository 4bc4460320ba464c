/**
 * Issues user certificates for signing, encryption or both.
 *
 * The content is checked by `mail-profile.ts` before signing, and the signature is verified before the certificate is
 * returned.
 */
import { createPublicKey } from 'node:crypto';
import {
  type DerNode,
  explicit,
  ia5String,
  implicit,
  oid,
  sequence,
  utf8String,
} from '#node/formats/crypto/asn1/der-writer.ts';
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
import { type NameAttribute, writeName } from './distinguished-name.ts';
import type { KeyUsageBit } from './extensions.ts';
import { mailProfileViolations } from './mail-profile.ts';
import { encryptionUsageBit } from './profile-rules.ts';
import { MAIL_POLICIES } from './subject-profile.ts';

/** The organisation named in its users' certificates (S/MIME BR §7.1.4.2.4). */
export interface CertifiedOrganization {
  readonly name: string;
  /** The registration number: `NTRNL-12345678`, `VATDE-123456789`, `LEIXG-…`. */
  readonly identifier: string;
  readonly country: string;
}

export interface MailCertificateRequest extends KeyToCertify {
  readonly issuer: X509Certificate;
  /** Canonical. */
  readonly address: string;
  /** The holder's other addresses. */
  readonly aliases?: readonly string[];
  readonly usage: 'sign' | 'encrypt' | 'both';
  readonly organization?: CertifiedOrganization | undefined;
  readonly crlUrl: string;
  /** The URL of the issuer's certificate; absent for a root, which is never fetched. */
  readonly issuerUrl?: string | undefined;
  readonly ocspUrl?: string | undefined;
}

/** RFC 4262: the ciphers for senders who have only the certificate. Without this list, Outlook falls back to 3DES. */
const CIPHERS = [OID.aes256Gcm, OID.aes128Gcm, OID.aes256Cbc, OID.aes192Cbc, OID.aes128Cbc];
const CAPABILITIES = sequence(...CIPHERS.map((cipher) => sequence(oid(cipher))));

/** Rejects with X509Error `profile-violation`. */
export async function issueMailCertificate(
  request: MailCertificateRequest,
  sign: Signer,
): Promise<X509Certificate> {
  const { issuer, address, publicKey, usage, organization, atMs, crlUrl } = request;
  const names = [address, ...(request.aliases ?? [])].map(mailboxName);
  // Without an organisation, the subject is just the address. An address too long for the common name is omitted.
  const name = [...organizationAttributes(organization), ...commonNameAttributes(address)];
  const policy = MAIL_POLICIES[organization ? 'organization' : 'mailbox'].strict;
  const extensions = [
    extension(OID.keyUsage, usageBits(...selectUsageBits(usage, publicKey)), 'critical'),
    extension(OID.certificatePolicies, sequence(sequence(oid(policy)))),
    // RFC 5280 §4.2.1.6: critical where it is the only name.
    extension(OID.subjectAltName, sequence(...names), name.length === 0 ? 'critical' : undefined),
    extension(OID.extendedKeyUsage, sequence(oid(OID.emailProtection))),
    extension(OID.crlDistributionPoints, sequence(distributionPoint(crlUrl))),
    ...authorityInfoAccess(request),
    ...(usage === 'sign' ? [] : [extension(OID.smimeCapabilities, CAPABILITIES)]),
  ];
  const content = { ...request, subject: writeName(name), extensions };
  return issueSignedBy(issuer, content, sign, (unsigned) => mailProfileViolations(unsigned, issuer, atMs));
}

/** Key separation: each certificate allows only its own usage. */
function selectUsageBits(usage: 'sign' | 'encrypt' | 'both', publicKey: Uint8Array): KeyUsageBit[] {
  const key = createPublicKey({ key: Buffer.from(publicKey), format: 'der', type: 'spki' });
  const exchange = encryptionUsageBit(key);
  if (usage === 'sign') return ['digitalSignature'];
  return usage === 'encrypt' ? [exchange] : ['digitalSignature', exchange];
}

const COMMON_NAME_CHARACTERS_MAX = 64; // ub-common-name, RFC 5280 appendix A.1

function organizationAttributes(organization?: CertifiedOrganization): NameAttribute[] {
  if (!organization) return [];
  return [
    { oid: OID.countryName, value: organization.country },
    { oid: OID.organizationName, value: organization.name },
    { oid: OID.organizationIdentifier, value: organization.identifier },
  ];
}

export function commonNameAttributes(value: string): NameAttribute[] {
  return value.length <= COMMON_NAME_CHARACTERS_MAX ? [{ oid: OID.commonName, value }] : [];
}

/** rfc822Name, or SmtpUTF8Mailbox where the local part needs it (RFC 9598). */
export function mailboxName(address: string): DerNode {
  if (!/[^\x00-\x7f]/.test(address)) return implicit(1, ia5String(address));
  return implicit(0, sequence(oid(OID.smtpUtf8Mailbox), explicit(0, utf8String(address))));
}
