/**
 * The permitted subject names of a user certificate (S/MIME BR §7.1.4.2) for the types that we issue: mailbox-validated
 * and organisation-validated.
 *
 * Sponsor-validated certificates, which name a person and require proof of identity, are not issued.
 */
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import type { X509Certificate } from './certificate.ts';
import { attributeValues } from './distinguished-name.ts';
import { certificateAddresses } from './mail-usage.ts';
import { collectViolations } from './profile-rules.ts';

/** §7.1.6.1 */
export const MAIL_POLICIES = {
  mailbox: { multipurpose: '2.23.140.1.5.1.2', strict: '2.23.140.1.5.1.3' },
  organization: { multipurpose: '2.23.140.1.5.2.2', strict: '2.23.140.1.5.2.3' },
} as const;

export type SubjectKind = keyof typeof MAIL_POLICIES;

/** Returns null unless there is exactly one of the reserved policies. */
export function detectSubjectKind({ extensions: { policies } }: X509Certificate): SubjectKind | null {
  const reserved = policies.filter((policy) => policy.startsWith('2.23.140.1.5.'));
  const kinds = (['mailbox', 'organization'] as const).filter((kind) =>
    Object.values(MAIL_POLICIES[kind]).some((policy) => reserved.includes(policy)),
  );
  return reserved.length === 1 ? (kinds[0] ?? null) : null;
}

/** §7.1.4.2.3 and §7.1.4.2.4, strict. */
const ALLOWED_ATTRIBUTES: Readonly<Record<SubjectKind, readonly string[]>> = {
  mailbox: [OID.commonName, OID.serialNumber, OID.emailAddress],
  organization: [
    OID.commonName,
    OID.organizationName,
    OID.organizationalUnitName,
    OID.organizationIdentifier,
    OID.serialNumber,
    OID.emailAddress,
    OID.localityName,
    OID.stateOrProvinceName,
    OID.countryName,
  ],
};

/** §7.1.4.2.2 d: scheme, country, optional subdivision and reference, as in `NTRGB-12345678` or `NTRUS+CA-12345678`. */
const IDENTIFIER = /^(?:(?:NTR|VAT|PSD|GOV)([A-Z]{2})(?:\+[A-Z0-9]{1,3})?|LEIXG|INTXG)-[\x21-\x7e]+$/;
/** Country codes of VAT numbers that differ from ISO 3166-1 (Directive 2006/112/EC, Article 215). */
const VAT_COUNTRY: Readonly<Record<string, string>> = { EL: 'GR', XI: 'GB' };

export const isOrganizationIdentifier = (text: string): boolean => IDENTIFIER.test(text);

/** Upper bounds of RFC 5280 appendix A.1, in characters. */
const CHARACTERS_MAX: Readonly<Record<string, number>> = {
  [OID.commonName]: 64,
  [OID.organizationName]: 64,
  [OID.organizationalUnitName]: 64,
  [OID.serialNumber]: 64,
  [OID.localityName]: 128,
  [OID.stateOrProvinceName]: 128,
  [OID.countryName]: 2,
  [OID.emailAddress]: 255,
};

export function subjectViolations(certificate: X509Certificate, kind: SubjectKind): string[] {
  const { subject } = certificate;
  const attributes = subject.rdns.flat();
  const addresses = certificateAddresses(certificate);
  const values = (type: string): string[] => attributeValues(subject, type);
  const [organization] = values(OID.organizationName);
  const [identifier] = values(OID.organizationIdentifier);
  const [country] = values(OID.countryName);
  const names =
    kind === 'organization' && organization !== undefined ? [...addresses, organization] : addresses;
  const registrationCountry = IDENTIFIER.exec(identifier ?? '')?.[1];
  const forbiddenName =
    kind === 'mailbox' ? 'subject with more than the mailbox' : 'a name that the profile forbids';
  return collectViolations([
    [attributes.every(({ oid }) => ALLOWED_ATTRIBUTES[kind].includes(oid)), forbiddenName],
    [new Set(attributes.map(({ oid }) => oid)).size === attributes.length, 'a duplicate name attribute'],
    [
      attributes.every(({ value }) => /[\p{L}\p{N}]/u.test(value)),
      'a name attribute without meaningful content',
    ],
    [
      attributes.every(({ oid, value }) => [...value].length <= (CHARACTERS_MAX[oid] ?? 256)),
      'a part of the name that is too long',
    ],
    [values(OID.commonName).every((name) => names.includes(name)), 'a common name that was not checked'],
    [
      values(OID.emailAddress).every((name) => addresses.includes(name)),
      'an address that only the subject has',
    ],
    [
      kind === 'mailbox' || (organization !== undefined && identifier !== undefined),
      'no organisation with its registration number',
    ],
    [identifier === undefined || IDENTIFIER.test(identifier), 'a registration number in an unknown format'],
    [
      registrationCountry === undefined ||
        country === undefined ||
        (VAT_COUNTRY[registrationCountry] ?? registrationCountry) === country,
      'a registration in another country',
    ],
    [country === undefined || /^[A-Z]{2}$/.test(country), 'a country that is not a two-letter code'],
  ]);
}
