/**
 * Keys that arrived by mail and await an operator's decision: OpenPGP keys that are neither trusted nor distrusted, and
 * certificates that conflict with one in use, which is never replaced silently.
 */
import type { KnownCertificate } from './certificates.ts';
import { memoiseByAddress } from './memoise-by-address.ts';
import type { ReadModels } from './read-models.ts';

export interface UndecidedKey {
  /** `smime/<sha256>` or `openpgp/<fingerprint>`. */
  readonly id: string;
  readonly address: string;
  /** The id of the key used for the address meanwhile, or null. */
  readonly inUse: string | null;
}

export function listUndecidedKeys(models: ReadModels, atMs: number): UndecidedKey[] {
  return [...listUndecidedOpenPgpKeys(models, atMs), ...listConflictingCertificates(models, atMs)];
}

function listUndecidedOpenPgpKeys({ partnerKeys, partners }: ReadModels, atMs: number): UndecidedKey[] {
  const undecided: UndecidedKey[] = [];
  const findTrustedKey = memoiseByAddress((address) => {
    const keys = partnerKeys.listByAddress(address);
    const pinned = partners.pinnedKey(address);
    return (
      keys.find(({ status }) => status === 'trusted') ??
      keys.find(({ status, fingerprint }) => status === 'untrusted' && `openpgp/${fingerprint}` === pinned)
    );
  });
  for (const key of partnerKeys.listUntrusted()) {
    const { fingerprint, facts } = key;
    if ((facts.expiresAt !== null && facts.expiresAt <= atMs) || partners.hasPinned(key)) continue;
    const address = facts.addresses[0] ?? '';
    const keyInUse = findTrustedKey(address);
    undecided.push({
      id: `openpgp/${fingerprint}`,
      address,
      inUse: keyInUse ? `openpgp/${keyInUse.fingerprint}` : null,
    });
  }
  return undecided;
}

function listConflictingCertificates({ certificates }: ReadModels, atMs: number): UndecidedKey[] {
  const undecided: UndecidedKey[] = [];
  const listUsable = memoiseByAddress((address) =>
    certificates
      .listByAddress(address)
      .filter((certificate) => certificate.trust !== 'distrusted' && canEncryptAt(certificate, atMs)),
  );
  const listCandidates = memoiseByAddress((address) =>
    earliestCandidates(listUsable(address).filter((certificate) => !isChangedKey(certificate))),
  );
  const conflicting = [...certificates.listConflictingAddresses()]
    .flatMap(listUsable)
    .filter(({ trust }) => trust === 'by-path');
  const unique = [
    ...new Map(conflicting.map((certificate) => [certificate.facts.sha256, certificate])).values(),
  ];
  for (const certificate of unique.sort((a, b) => Number(a.firstPosition - b.firstPosition))) {
    for (const address of certificate.facts.addresses) {
      const keyInUse = listCandidates(address).find((other) => precedes(other, certificate));
      if (!keyInUse && !isChangedKey(certificate)) continue;
      undecided.push({
        id: `smime/${certificate.facts.sha256}`,
        address,
        inUse: keyInUse ? `smime/${keyInUse.facts.sha256}` : null,
      });
      break;
    }
  }
  return undecided;
}

/** Without a trusted CA, a changed key is not used even after the earlier key has expired. */
const isChangedKey = ({ origin, trust }: KnownCertificate): boolean =>
  origin === 'changed-key' && trust === 'by-path';

/** Whether `other` is a different key that was in use before `certificate` arrived. An operator's later decision settles both. */
const precedes = (other: KnownCertificate, certificate: KnownCertificate): boolean =>
  !isSameKey(other, certificate) && other.trustSince < certificate.trustSince;

const isSameKey = (a: KnownCertificate, b: KnownCertificate): boolean =>
  a.facts.publicKeySha256 === b.facts.publicKeySha256;

/**
 * The certificates that can satisfy `precedes` first. One is skipped if an older candidate has the same key,
 * or if the older candidates already have two different keys.
 */
function earliestCandidates(certificates: readonly KnownCertificate[]): KnownCertificate[] {
  const candidates: KnownCertificate[] = [];
  for (const certificate of certificates) {
    const older = candidates.filter(({ trustSince }) => trustSince <= certificate.trustSince);
    if (!older.some((other) => isSameKey(other, certificate) || !isSameKey(other, older[0]!)))
      candidates.push(certificate);
  }
  return candidates;
}

function canEncryptAt({ status, facts }: KnownCertificate, atMs: number): boolean {
  return (
    status === 'known' &&
    facts.usages.includes('encrypt') &&
    facts.notBefore <= atMs &&
    facts.notAfter >= atMs
  );
}
