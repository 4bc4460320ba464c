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

export function listUndecidedKeys(
  { partnerKeys, certificates, partners }: ReadModels,
  atMs: number,
): UndecidedKey[] {
  const undecided: UndecidedKey[] = [];
  const findTrustedKey = memoiseByAddress((address) => {
    const keys = partnerKeys.listByAddress(address);
    const pinned = partners.pinnedKey(address);
    return (
      keys.find(({ status }) => status === 'trusted') ??
      keys.find(({ status, fingerprint }) => status === 'untrusted' && `openpgp/${fingerprint}` === pinned)
    );
  });
  for (const key of partnerKeys.untrusted()) {
    const { fingerprint, facts } = key;
    if ((facts.expiresAt !== null && facts.expiresAt <= atMs) || partners.hasPinned(key)) continue;
    const address = facts.addresses[0] ?? '';
    const used = findTrustedKey(address);
    undecided.push({
      id: `openpgp/${fingerprint}`,
      address,
      inUse: used ? `openpgp/${used.fingerprint}` : null,
    });
  }
  const listUsable = memoiseByAddress((address) =>
    certificates
      .listByAddress(address)
      .filter((item) => item.trust !== 'distrusted' && canEncryptAt(item, atMs)),
  );
  const listCandidates = memoiseByAddress((address) =>
    earliestCandidates(listUsable(address).filter((item) => !isChangedKey(item))),
  );
  const conflicting = [...certificates.contestedAddresses()]
    .flatMap(listUsable)
    .filter(({ trust }) => trust === 'by-path');
  const unique = [...new Map(conflicting.map((item) => [item.facts.sha256, item])).values()];
  for (const item of unique.sort((a, b) => Number(a.firstPosition - b.firstPosition))) {
    for (const address of item.facts.addresses) {
      const used = listCandidates(address).find((other) => precedes(other, item));
      if (!used && !isChangedKey(item)) continue;
      undecided.push({
        id: `smime/${item.facts.sha256}`,
        address,
        inUse: used ? `smime/${used.facts.sha256}` : null,
      });
      break;
    }
  }
  return undecided;
}

/** Without a trusted CA, a changed key is not used even after the earlier key has expired. */
const isChangedKey = ({ origin, trust }: KnownCertificate): boolean =>
  origin === 'changed-key' && trust === 'by-path';

/** Whether `other` is a different key that was in use before `item` arrived. An operator's later decision settles both. */
const precedes = (other: KnownCertificate, item: KnownCertificate): boolean =>
  !isSameKey(other, item) && other.trustSince < item.trustSince;

const isSameKey = (a: KnownCertificate, b: KnownCertificate): boolean =>
  a.facts.publicKeySha256 === b.facts.publicKeySha256;

/**
 * The certificates that could be the first to precede any other: not those after an older one with the same key, or
 * after older ones with two different keys.
 */
function earliestCandidates(certificates: readonly KnownCertificate[]): KnownCertificate[] {
  const candidates: KnownCertificate[] = [];
  for (const item of certificates) {
    const older = candidates.filter(({ trustSince }) => trustSince <= item.trustSince);
    if (!older.some((other) => isSameKey(other, item) || !isSameKey(other, older[0]!))) candidates.push(item);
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
