/** What a private key is still needed for. Only users' keys are recorded as retired; for CA and DKIM keys, the owner's state decides. Pure. */
import type { Instant } from '#domain/kernel/decider.ts';
import { ROOT_CA_ID } from '#domain/pki/certificates/certificate-authority.ts';
import { listSmimeKeys } from '#domain/users/user.ts';
import { listCertifiedKeys } from '#node/pki/ca/certified-keys.ts';
import { findProofCaChain } from '#node/pki/delivery-proofs/issue-proof.ts';
import type { OwnKey } from '#projections/own-keys.ts';
import type { ReadModels } from '#projections/read-models.ts';

/** `current`: new mail or certificates need it. `old`: it only decrypts old mail, signs the CRLs of a replaced CA, or awaits its CA certificate. */
export type KeyUse = 'current' | 'old' | 'none';

export function createKeyUseLookup(models: ReadModels, nowMs: Instant): (key: OwnKey) => KeyUse {
  const caKeys = listCaKeyUses(models, nowMs);
  const abandonedDkimKeys = new Set(listAbandonedDkimKeys(models));
  return (key) => {
    const { keyId, owner, usage, technology } = key.facts;
    if (owner.kind === 'person') {
      if (isUserKeyCurrent(models, key, owner.address, nowMs)) return 'current';
      return usage === 'sign' ? 'none' : 'old';
    }
    if (usage === 'authority' && technology === 'smime') return caKeys.get(keyId) ?? 'none';
    return key.status === 'active' && !abandonedDkimKeys.has(keyId) ? 'current' : 'none';
  };
}

/** An imported key, or that of a user who has left, stays active after its certificates have expired. */
function isUserKeyCurrent(models: ReadModels, key: OwnKey, address: string, nowMs: Instant): boolean {
  if (key.status !== 'active') return false;
  const user = models.users.findEnrolled(address);
  if (key.facts.technology === 'openpgp')
    return user?.openPgp?.keyId === key.facts.keyId && Boolean(models.users.findDomain(address));
  const assigned = user?.smime;
  if (assigned && listSmimeKeys(assigned).some(({ keyId }) => keyId === key.facts.keyId)) return true;
  const certified = listCertifiedKeys(models, address).filter((item) => item.key === key);
  return (
    certified.length === 0 || // Its certificate may have been requested.
    certified.some(({ certificate }) => certificate.status === 'known' && certificate.facts.notAfter >= nowMs)
  );
}

/** By key ID. */
function listCaKeyUses(models: ReadModels, nowMs: Instant): Map<string, KeyUse> {
  const { cas, certificates } = models;
  const all = [...cas.listActive()].map(({ facts }) => facts);
  const [proofCa] = findProofCaChain(models, nowMs);
  const currentIds = [ROOT_CA_ID, cas.issuing.people, cas.issuing.servers, proofCa?.facts.authorityId];
  const valid = all.filter(
    ({ sha256, notAfter }) => notAfter >= nowMs && certificates.get(sha256)?.status !== 'revoked',
  );
  const uses = new Map<string, KeyUse>(cas.issuing.requests.map(({ keyId }) => [keyId, 'old']));
  for (const ca of valid) uses.set(ca.keyId, currentIds.includes(ca.authorityId) ? 'current' : 'old');
  return uses;
}

const listAbandonedDkimKeys = ({ dkim }: ReadModels): string[] =>
  [...dkim.all()]
    .flatMap(([, keySets]) => keySets)
    .filter(({ status }) => status === 'former' || status === 'revoked')
    .flatMap(({ keys }) => keys.map(({ keyId }) => keyId));
