/**
 * How the certificates of a mail domain's people look: how long they last, their keys, the organisation in their names.
 *
 * Stream `certificate-profile/<domain>`, `*` for all domains without one of their own. What is issued already stays as it is.
 */
import { accept, type Decider, type Decision, type Instant, refuse } from '#domain/kernel/decider.ts';

export const ALL_DOMAINS = '*';
export const profileStream = (domain: string): string => `certificate-profile/${domain}`;

/** RSA is what every mail program reads; the curves are smaller and made in no time. */
export const PERSON_KEYS = ['rsa-2048', 'rsa-3072', 'rsa-4096', 'p-256', 'p-384', 'p-521'] as const;
export type PersonKey = (typeof PERSON_KEYS)[number];

/**
 * Keys that withstand quantum computers, beside the others: one to encrypt to, or one to sign with, too. They are of the same
 * strength: 768 and 65 (NIST category 3), or 1024 and 87 (category 5).
 */
export const POST_QUANTUM_KEYS = [
  'ml-kem-768',
  'ml-kem-1024',
  'ml-kem-768+ml-dsa-65',
  'ml-kem-1024+ml-dsa-87',
] as const;
export type PostQuantumKeys = (typeof POST_QUANTUM_KEYS)[number];

export interface CertificateProfile {
  readonly validityDays: number;
  readonly key: PersonKey;
  /** Two: one for signatures, one for encryption. */
  readonly certificates: 'one' | 'two';
  /** Null: the names hold the mail address alone. */
  readonly organization: {
    readonly name: string;
    /** As in the register: `NTRNL-12345678`. */
    readonly identifier: string;
    readonly country: string;
  } | null;
  /** Absent: none. Each has a certificate of its own. */
  readonly postQuantum?: PostQuantumKeys | undefined;
}

/** Renewed a month before the end: less would be renewed all the time. */
export const VALIDITY_DAYS_MIN = 90;
/** A day less than S/MIME BR §6.3.2 allows: it counts every second above as a day. */
export const VALIDITY_DAYS_MAX = 824;

export type ProfileCommand =
  | {
      readonly type: 'SetCertificateProfile';
      readonly domain: string;
      readonly profile: CertificateProfile;
      readonly at: Instant;
    }
  | { readonly type: 'RemoveCertificateProfile'; readonly at: Instant };

export type ProfileEvent =
  | {
      readonly type: 'CertificateProfileSet';
      readonly domain: string;
      readonly profile: CertificateProfile;
      readonly at: Instant;
    }
  | { readonly type: 'CertificateProfileRemoved'; readonly at: Instant };

export type ProfileRefusal = 'validity-out-of-range';

/** State: null where there is none. */
export const certificateProfileDecider: Decider<
  ProfileCommand,
  ProfileEvent,
  CertificateProfile | null,
  ProfileRefusal
> = {
  zero: null,
  decide,
  evolve: (_, event) => (event.type === 'CertificateProfileSet' ? event.profile : null),
  schemas: { CertificateProfileSet: 2, CertificateProfileRemoved: 1 },
  schemaOf: (event) => (event.type === 'CertificateProfileSet' && event.profile.postQuantum ? 2 : 1),
};

function decide(
  command: ProfileCommand,
  before: CertificateProfile | null,
): Decision<ProfileEvent, ProfileRefusal> {
  const { at } = command;
  if (command.type === 'RemoveCertificateProfile') {
    return before === null ? accept() : accept({ type: 'CertificateProfileRemoved', at });
  }
  const { domain, profile } = command;
  const { validityDays } = profile;
  if (!(validityDays >= VALIDITY_DAYS_MIN && validityDays <= VALIDITY_DAYS_MAX)) {
    return refuse('validity-out-of-range');
  }
  const written = profileOf(profile);
  if (before && JSON.stringify(profileOf(before)) === JSON.stringify(written)) return accept();
  return accept({ type: 'CertificateProfileSet', domain, profile: written, at });
}

function profileOf({
  validityDays,
  key,
  certificates,
  organization,
  postQuantum,
}: CertificateProfile): CertificateProfile {
  const named = organization && {
    name: organization.name,
    identifier: organization.identifier,
    country: organization.country,
  };
  return { validityDays, key, certificates, organization: named, ...(postQuantum && { postQuantum }) };
}
