/** Checks whether an offered key can be used at all, and prepares its import. */

import { addressKey } from '#domain/formats/address/address.ts';
import { certificateDecider, isNewCertificate } from '#domain/pki/certificates/certificate.ts';
import type { FirstUseOutcome } from '#domain/pki/partners/first-use.ts';
import { readCertificateCached } from '#node/formats/crypto/x509/certificate-cache.ts';
import { toCertificateDetails } from '#node/formats/crypto/x509/certificate-facts.ts';
import type { FirstUseOffer } from '#node/mail/pipeline/contracts/discovered-keys.ts';
import type { Fact } from '#node/storage/pending/outbox.ts';
import type { KnownCertificate } from '#projections/certificates.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { buildImportCommand } from './import-path.ts';

export type ImportFact =
  Omit<Extract<Fact, { of: 'certificate' }>, 'meta'> | Omit<Extract<Fact, { of: 'partner-key' }>, 'meta'>;

export interface Candidate {
  /** Null if it is already stored. */
  readonly importForUse: ImportFact | null;
  /** Null for an OpenPGP key too, since those are always stored for review. */
  readonly importForReview: ImportFact | null;
  /** Whether it is a later certificate for the pinned public key. */
  isRenewalOf(pinned: string | null): boolean;
  hasSameKey(known: KnownCertificate): boolean;
}

type OfferedKey<Technology> = Extract<FirstUseOffer['key'], { technology: Technology }>;

export function toOpenPgpCandidate(
  models: ReadModels,
  { fingerprint, receivedKey }: OfferedKey<'openpgp'>,
  at: number,
): Candidate | FirstUseOutcome {
  const facts = receivedKey?.facts ?? models.partnerKeys.get(fingerprint)?.facts;
  if (!facts?.usages.includes('encrypt') || receivedKey?.revoked || (facts.expiresAt ?? Infinity) <= at)
    return 'unusable';
  const command =
    receivedKey &&
    ({
      type: 'ImportPartnerKey',
      fingerprint,
      origin: receivedKey.origin,
      ...receivedKey.facts,
      at,
    } as const);
  const importForUse = command && ({ of: 'partner-key', command } as const);
  return { importForUse, importForReview: null, isRenewalOf: () => false, hasSameKey: () => false };
}

export function toSmimeCandidate(
  models: ReadModels,
  address: string,
  { certificate }: OfferedKey<'smime'>,
  at: number,
): Candidate | FirstUseOutcome {
  const facts = toCertificateDetails(readCertificateCached(certificate), null);
  if (!facts.usages.includes('encrypt') || facts.usages.includes('ca') || facts.notAfter < at)
    return 'unusable';
  // It would count as a certificate of those addresses too, and conflict with their real ones.
  if (facts.addresses.some((certificateAddress) => addressKey(certificateAddress) !== addressKey(address)))
    return 'other-addresses';
  const command = buildImportCommand(models, facts, 'first-use', at);
  if (certificateDecider.decide(command, certificateDecider.initialState).kind === 'refused')
    return 'other-addresses';
  const isNew = isNewCertificate(models.certificates.get(facts.sha256));
  const hasSameKey = (known: KnownCertificate): boolean =>
    known.facts.publicKeySha256 === facts.publicKeySha256 &&
    known.status === 'known' &&
    known.trust !== 'distrusted';
  return {
    importForUse: isNew ? { of: 'certificate', command } : null,
    importForReview: isNew ? { of: 'certificate', command: { ...command, origin: 'changed-key' } } : null,
    hasSameKey,
    isRenewalOf(pinned) {
      const previous = pinned === null ? null : models.certificates.get(pinned.replace(/^smime\//, ''));
      return previous !== null && hasSameKey(previous) && previous.facts.notAfter < facts.notAfter;
    },
  };
}
