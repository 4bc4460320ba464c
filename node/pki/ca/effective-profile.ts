/** Resolves the certificate profile for the users of a mail domain. */

import {
  ALL_DOMAINS,
  type CertificateProfile,
  certificateProfileDecider,
  type PostQuantumKeys,
  profileStream,
  type UserKeyType,
} from '#domain/pki/certificates/certificate-profile.ts';
import { requiresSeparateKeys } from '#domain/pki/keys/key-storage-policy.ts';
import type { MailDomainSettings } from '#domain/users/mail-domain.ts';
import type { KeyAlgorithm } from '#node/pki/keys/port.ts';
import { loadState } from '#node/storage/ledger/execute.ts';
import type { CaPorts, CaSettings } from './ca-ports.ts';
import { readKeyStoragePolicy } from './generate-key.ts';

const ALGORITHMS: Readonly<Record<UserKeyType, KeyAlgorithm>> = {
  'rsa-2048': { type: 'rsa', bits: 2048 },
  'rsa-3072': { type: 'rsa', bits: 3072 },
  'rsa-4096': { type: 'rsa', bits: 4096 },
  'p-256': { type: 'ec', curve: 'P-256' },
  'p-384': { type: 'ec', curve: 'P-384' },
  'p-521': { type: 'ec', curve: 'P-521' },
};

const POST_QUANTUM: Readonly<Record<PostQuantumKeys, readonly KeyAlgorithm[]>> = {
  'ml-kem-768': [{ type: 'ml-kem-768' }],
  'ml-kem-1024': [{ type: 'ml-kem-1024' }],
  'ml-kem-768+ml-dsa-65': [{ type: 'ml-kem-768' }, { type: 'ml-dsa-65' }],
  'ml-kem-1024+ml-dsa-87': [{ type: 'ml-kem-1024' }, { type: 'ml-dsa-87' }],
};

/** Two years: under the 825 days that the Baseline Requirements allow, with time for renewal. */
const VALIDITY_DAYS = 730;

export interface EffectiveProfile extends Omit<CertificateProfile, 'key' | 'postQuantum'> {
  readonly algorithm: KeyAlgorithm;
  /** Additional keys, each with its own certificate. */
  readonly postQuantum: readonly KeyAlgorithm[];
}

export async function resolveProfile(
  ports: Pick<CaPorts, 'ledger'>,
  settings: Pick<CaSettings, 'userKey'>,
  domain: string,
  { certificatesPerPerson }: Pick<MailDomainSettings, 'certificatesPerPerson'>,
): Promise<EffectiveProfile> {
  const profile = await loadProfile(ports, domain);
  // If only signing keys or only decryption keys are kept in the HSM, they must be separate keys.
  const needsSeparateKeys = requiresSeparateKeys(await readKeyStoragePolicy(ports));
  if (profile) {
    const certificates = needsSeparateKeys ? 'two' : profile.certificates;
    const postQuantum = postQuantumAlgorithms(profile);
    return { ...profile, certificates, algorithm: ALGORITHMS[profile.key], postQuantum };
  }
  return {
    validityDays: VALIDITY_DAYS,
    algorithm: settings.userKey,
    certificates: needsSeparateKeys ? 'two' : certificatesPerPerson,
    organization: null,
    postQuantum: [],
  };
}

/** The number of post-quantum keys that each user of the domain should have. */
export const countPostQuantum = async (ports: Pick<CaPorts, 'ledger'>, domain: string): Promise<number> =>
  postQuantumAlgorithms(await loadProfile(ports, domain)).length;

const postQuantumAlgorithms = (profile: CertificateProfile | null): readonly KeyAlgorithm[] =>
  profile?.postQuantum ? POST_QUANTUM[profile.postQuantum] : [];

/** The domain's own profile, else the default one, else null. */
async function loadProfile(
  { ledger }: Pick<CaPorts, 'ledger'>,
  domain: string,
): Promise<CertificateProfile | null> {
  for (const profileDomain of [domain, ALL_DOMAINS]) {
    const profile = await loadState(ledger, certificateProfileDecider, profileStream(profileDomain));
    if (profile) return profile;
  }
  return null;
}
