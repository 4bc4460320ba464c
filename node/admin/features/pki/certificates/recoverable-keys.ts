/**
 * Finds the keys that decrypt a user's old mail. `reach` says how a key applies to the address: as the user's own, by
 * assignment, or for the whole domain.
 */

import { fromBase64Url, parseCanonicalJson } from '#domain/kernel/canonical-json.ts';
import { keyAssignmentStream } from '#domain/pki/partners/key-assignments.ts';
import { domainKeysAddress } from '#domain/users/domain-keys.ts';
import { effectiveNowMs, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { findAssignedKeys, listCertifiedKeys } from '#node/pki/ca/certified-keys.ts';
import type { KnownCertificate } from '#projections/certificates.ts';
import type { OwnKey } from '#projections/own-keys.ts';
import type { RecoverableKey } from './certificates-types.ts';
import { fingerprintFromId } from './known-certificates.ts';
import { loadOpenPgpKeys } from './lazy-openpgp.ts';

export interface RecoveryCandidate {
  readonly row: RecoverableKey;
  readonly key: OwnKey;
  /** For S/MIME; latest expiry first. */
  readonly certificates: readonly KnownCertificate[];
}

/**
 * Finds every private key that has ever been able to decrypt an address's mail: the user's and the domain's, including
 * retired and revoked ones, and any that an operator ever assigned to either. Signing-only keys are excluded.
 */
export async function findRecoverableKeys(deps: ServiceDeps, address: string): Promise<RecoveryCandidate[]> {
  const { models } = deps;
  const domain = address.slice(address.lastIndexOf('@') + 1);
  const candidates = new Map<string, RecoveryCandidate>();
  const addCandidate = async (
    candidate: Omit<RecoveryCandidate, 'row'>,
    reach: RecoverableKey['reach'],
  ): Promise<void> => {
    const { keyId } = candidate.key.facts;
    if (!candidates.has(keyId))
      candidates.set(keyId, {
        ...candidate,
        row: await toRow(candidate, reach, address, effectiveNowMs(deps)),
      });
  };
  const addKeysOwnedBy = async (owner: string, reach: RecoverableKey['reach']): Promise<void> => {
    for (const candidate of findSmimeDecryptionKeys(deps, owner)) await addCandidate(candidate, reach);
    for (const key of models.ownKeys.listByAddress(owner))
      if (isOpenPgpDecryptionKey(key)) await addCandidate({ key, certificates: [] }, reach);
  };
  await addKeysOwnedBy(address, 'person');
  for (const [target, reach] of [
    [address, 'address'],
    [domain, 'domain'],
  ] as const) {
    for (const id of await loadAssignedKeyIds(deps, target)) {
      const fingerprint = fingerprintFromId(id);
      const owners = models.certificates.get(fingerprint)?.facts.addresses ?? [];
      for (const candidate of owners.flatMap((owner) => findSmimeDecryptionKeys(deps, owner)))
        if (candidate.certificates.some(({ facts }) => facts.sha256 === fingerprint))
          await addCandidate(candidate, reach);
      for (const { key, certificate } of findAssignedKeys(models, fingerprint, domain))
        if (key.facts.usage !== 'sign') await addCandidate({ key, certificates: [certificate] }, reach);
      const key = id.startsWith('openpgp/') ? models.ownKeys.findByFingerprint(fingerprint) : null;
      if (key && isOpenPgpDecryptionKey(key)) await addCandidate({ key, certificates: [] }, reach);
    }
  }
  await addKeysOwnedBy(domainKeysAddress(domain), 'domain');
  return [...candidates.values()];
}

const isOpenPgpDecryptionKey = ({ facts }: OwnKey): boolean =>
  facts.technology === 'openpgp' && facts.usage !== 'sign';

/** A recertified key has several certificates. */
function findSmimeDecryptionKeys({ models }: ServiceDeps, address: string): Omit<RecoveryCandidate, 'row'>[] {
  const decryptionKeys = listCertifiedKeys(models, address).filter(({ certificate }) =>
    certificate.facts.usages.includes('encrypt'),
  );
  const byKey = Map.groupBy(decryptionKeys, ({ key }) => key);
  return [...byKey].map(([key, pairs]) => ({
    key,
    certificates: pairs
      .map(({ certificate }) => certificate)
      .sort((a, b) => b.facts.notAfter - a.facts.notAfter),
  }));
}

/** The IDs of all keys ever assigned to an address or domain. */
async function loadAssignedKeyIds({ ledger }: ServiceDeps, target: string): Promise<Set<string>> {
  const events = await ledger.readStream(keyAssignmentStream(target));
  return new Set(
    events
      .filter(({ kind }) => kind === 'KeyAssigned')
      .map(({ payload }) => (parseCanonicalJson(payload) as { key: string }).key),
  );
}

async function toRow(
  { key, certificates }: Omit<RecoveryCandidate, 'row'>,
  reach: RecoverableKey['reach'],
  address: string,
  nowMs: number,
): Promise<RecoverableKey> {
  const otherAddresses = (addresses: readonly string[]): string[] =>
    [...new Set(addresses)].filter((other) => other.toLowerCase() !== address.toLowerCase());
  const { keyId, fingerprint, publicKey } = key.facts;
  const [newest] = certificates;
  if (newest) {
    const { sha256, subject } = newest.facts;
    return {
      keyId,
      id: `smime/${sha256}`,
      name: subject,
      fromMs: Math.min(...certificates.map(({ facts }) => facts.notBefore)),
      untilMs: newest.facts.notAfter,
      state: key.status === 'active' && newest.status === 'revoked' ? 'revoked' : key.status,
      reach,
      alsoFor: otherAddresses(certificates.flatMap(({ facts }) => facts.addresses)),
    };
  }
  const { describeKey } = await loadOpenPgpKeys();
  const description = await describeKey(fromBase64Url(publicKey), nowMs);
  return {
    keyId,
    id: `openpgp/${fingerprint}`,
    name: description.userIds[0] ?? description.fingerprint,
    fromMs: description.createdAtMs,
    untilMs: description.expiresAtMs,
    state: key.status,
    reach,
    alsoFor: otherAddresses(description.addresses),
  };
}
