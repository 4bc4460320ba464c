/** The profile that a mail domain's people get certificates by. */

import {
  ALL_DOMAINS,
  type CertificateProfile,
  certificateProfileDecider,
  type PersonKey,
  type PostQuantumKeys,
  profileStream,
} from '#domain/pki/certificates/certificate-profile.ts';
import { separatesKeys } from '#domain/pki/keys/key-storage-policy.ts';
import type { MailDomainSettings } from '#domain/users/mail-domain.ts';
import type { KeyAlgorithm } from '#node/pki/keys/port.ts';
import { loadState } from '#node/storage/ledger/execute.ts';
import type { CaPorts, CaSettings } from './ca-ports.ts';
import { readKeyResidence } from './generate-key.ts';

const ALGORITHMS: Readonly<Record<PersonKey, KeyAlgorithm>> = {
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

/** Two years: below the 825 days that the baseline rules allow, with time for renewal. */
const VALIDITY_DAYS = 730;

export interface EffectiveProfile extends Omit<CertificateProfile, 'key' | 'postQuantum'> {
  readonly algorithm: KeyAlgorithm;
  /** Of keys that are made beside it, each with a certificate of its own. */
  readonly postQuantum: readonly KeyAlgorithm[];
}

export async function profileFor(
  ports: Pick<CaPorts, 'ledger'>,
  settings: Pick<CaSettings, 'personKey'>,
  domain: string,
  { certificatesPerPerson }: Pick<MailDomainSettings, 'certificatesPerPerson'>,
): Promise<EffectiveProfile> {
  const profile = await profileOf(ports, domain);
  // What signs in a hardware security module must not be what opens mail elsewhere.
  const needsTwo = separatesKeys(await readKeyResidence(ports));
  if (profile) {
    const certificates = needsTwo ? 'two' : profile.certificates;
    const postQuantum = postQuantumOf(profile);
    return { ...profile, certificates, algorithm: ALGORITHMS[profile.key], postQuantum };
  }
  return {
    validityDays: VALIDITY_DAYS,
    algorithm: settings.personKey,
    certificates: needsTwo ? 'two' : certificatesPerPerson,
    organization: null,
    postQuantum: [],
  };
}

/** How many keys that withstand quantum computers its people have. */
export const countPostQuantum = async (ports: Pick<CaPorts, 'ledger'>, domain: string): Promise<number> =>
  postQuantumOf(await profileOf(ports, domain)).length;

const postQuantumOf = (profile: CertificateProfile | null): readonly KeyAlgorithm[] =>
  profile?.postQuantum ? POST_QUANTUM[profile.postQuantum] : [];

/** Its own, or the one for all domains; null: there is none. */
async function profileOf(
  { ledger }: Pick<CaPorts, 'ledger'>,
  domain: string,
): Promise<CertificateProfile | null> {
  for (const name of [domain, ALL_DOMAINS]) {
    const profile = await loadState(ledger, certificateProfileDecider, profileStream(name));
    if (profile) return profile;
  }
  return null;
}
