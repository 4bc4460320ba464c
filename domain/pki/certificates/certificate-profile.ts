/**
 * The certificate profile for the users of a mail domain: validity, key type and the organisation in the subject.
 * It offers no personal names, for which the S/MIME Baseline Requirements demand proof of identity.
 *
 * Stream `certificate-profile/<domain>`, with `*` as the default. A change does not affect certificates already issued.
 */
import { accept, type Decider, refuse, type Timed } from '#domain/kernel/decider.ts';

export const ALL_DOMAINS = '*';
export const profileStream = (domain: string): string => `certificate-profile/${domain}`;

/** Every mail client supports RSA. Elliptic-curve keys are smaller and much faster to generate. */
export const USER_KEY_TYPES = ['rsa-2048', 'rsa-3072', 'rsa-4096', 'p-256', 'p-384', 'p-521'] as const;
export type UserKeyType = (typeof USER_KEY_TYPES)[number];

/**
 * Additional post-quantum keys: an encryption key, and optionally a signing key of the same strength, 768 with 65 (NIST
 * category 3) or 1024 with 87 (category 5).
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
  readonly key: UserKeyType;
  /** `two`: separate certificates for signing and encryption. */
  readonly certificates: 'one' | 'two';
  /** If null, the subject contains only the email address. */
  readonly organization: {
    readonly name: string;
    /** The registration number, such as `NTRNL-12345678`. */
    readonly identifier: string;
    readonly country: string;
  } | null;
  /** Each of these keys gets its own certificate. */
  readonly postQuantum?: PostQuantumKeys | undefined;
}

/** Certificates are renewed a month before expiry, so shorter ones would be renewed constantly. */
export const VALIDITY_DAYS_MIN = 90;
/** One day less than S/MIME BR §6.3.2 allows, because it counts any extra second as a whole day. */
export const VALIDITY_DAYS_MAX = 824;

export type ProfileCommand = Timed<
  | { type: 'SetCertificateProfile'; domain: string; profile: CertificateProfile }
  | { type: 'RemoveCertificateProfile' }
>;

export type ProfileEvent = Timed<
  | { type: 'CertificateProfileSet'; domain: string; profile: CertificateProfile }
  | { type: 'CertificateProfileRemoved' }
>;

/** The state is null if no profile is set. */
export const certificateProfileDecider: Decider<
  ProfileCommand,
  ProfileEvent,
  CertificateProfile | null,
  'validity-out-of-range'
> = {
  initialState: null,
  schemas: { CertificateProfileSet: 2, CertificateProfileRemoved: 1 },
  minSchemaVersion: (event) => (event.type === 'CertificateProfileSet' && event.profile.postQuantum ? 2 : 1),

  decide(command, current) {
    const { at } = command;
    if (command.type === 'RemoveCertificateProfile') {
      return current === null ? accept() : accept({ type: 'CertificateProfileRemoved', at });
    }
    const { domain, profile } = command;
    const { validityDays } = profile;
    if (!(validityDays >= VALIDITY_DAYS_MIN && validityDays <= VALIDITY_DAYS_MAX)) {
      return refuse('validity-out-of-range');
    }
    const normalised = normalizeProfile(profile);
    if (current && JSON.stringify(normalizeProfile(current)) === JSON.stringify(normalised)) return accept();
    return accept({ type: 'CertificateProfileSet', domain, profile: normalised, at });
  },

  evolve: (_, event) => (event.type === 'CertificateProfileSet' ? event.profile : null),
};

function normalizeProfile(profile: CertificateProfile): CertificateProfile {
  const { validityDays, key, certificates, organization, postQuantum } = profile;
  const organizationFields = organization && {
    name: organization.name,
    identifier: organization.identifier,
    country: organization.country,
  };
  return {
    validityDays,
    key,
    certificates,
    organization: organizationFields,
    ...(postQuantum && { postQuantum }),
  };
}
