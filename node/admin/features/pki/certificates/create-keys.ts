/**
 * Creates keys on an operator's request, for a user or a whole mail domain. Domain keys sign and decrypt for everyone
 * in the domain, for gateway-to-gateway encryption with partners.
 */

import { randomUUID } from 'node:crypto';
import { canonicalDomain } from '#domain/formats/address/address.ts';
import type { Language } from '#domain/kernel/language.ts';
import { domainKeysAddress } from '#domain/users/domain-keys.ts';
import { parseAddressInput } from '#node/admin/features/users/users/parse-address.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { refusal } from '#node/admin/server/api/decider-refusals.ts';
import { awaitReadModels, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { toRefusal } from '#node/admin/server/api/to-refusal.ts';
import type { CertificateAuthority } from '#node/pki/ca/certificate-authority.ts';
import { errorCode } from '#node/storage/ledger/execute.ts';
import { loadOpenPgpProvisioning } from './lazy-openpgp.ts';

/** `address` may also be one of our domains. `forceReissue` issues a certificate even if a valid one exists. */
export async function createKeys(
  deps: ServiceDeps & { readonly ca: CertificateAuthority },
  request: { address: string; technology: 'smime' | 'openpgp'; forceReissue?: boolean },
  actor: Actor,
): Promise<string[]> {
  const wholeDomain = canonicalDomain(request.address.replace(/^@/, ''));
  const address = wholeDomain === null ? parseAddressInput(request.address) : domainKeysAddress(wholeDomain);
  const domain = deps.models.users.findDomain(address);
  if (!domain) throw new AdminRefusal('not-allowed', 'certificates.ownerOutside');
  const name = deps.models.users.findEnrolled(address)?.name ?? wholeDomain ?? '';
  const meta = { ...actor, requestId: randomUUID() };
  const owner = { address, name, language: domain.settings.language, isDomain: wholeDomain !== null };
  try {
    const ids =
      request.technology === 'openpgp'
        ? await createOpenPgpKey(deps, owner, meta)
        : await createSmimeKeys(deps.ca, owner, request, meta);
    await awaitReadModels(deps);
    return ids;
  } catch (error) {
    throw toRefusal(error as Error);
  }
}

interface KeyOwner {
  readonly address: string;
  readonly name: string;
  readonly language: Language;
  readonly isDomain: boolean;
}

async function createOpenPgpKey(
  deps: ServiceDeps,
  { address, name, language }: KeyOwner,
  actor: Actor,
): Promise<string[]> {
  const { provisionOpenPgpKey } = await loadOpenPgpProvisioning();
  const result = await provisionOpenPgpKey(deps, { address, name, language }, actor);
  if (result.kind === 'refused') throw refusal(result.refusal);
  return [`openpgp/${result.fingerprint}`];
}

async function createSmimeKeys(
  ca: CertificateAuthority,
  { address, name, isDomain }: KeyOwner,
  { forceReissue }: { forceReissue?: boolean },
  actor: Actor,
): Promise<string[]> {
  const reissue = { before: actor.atMs, keepKeys: false };
  const result = await ca.enrol({ address, name, ...(forceReissue && { reissue }) }, actor);
  if (result.kind === 'refused') throw refusal(result.refusal);
  const { signature, encryption } = result.smime;
  // Domain keys are mainly for decryption, so list that certificate first.
  const certificates = isDomain ? [encryption, signature] : [signature, encryption];
  return [...new Set(certificates.map(({ certificate }) => `smime/${certificate}`))];
}

/** Renews one of our OpenPGP keys on request. It gets a new encryption subkey and keeps its fingerprint. */
export async function renewOwnKey(deps: ServiceDeps, fingerprint: string, actor: Actor): Promise<void> {
  const records = deps.models.ownKeys.listByFingerprint(fingerprint);
  if (records.length === 0) throw refusal('unknown');
  if (records.some(({ facts }) => facts.owner.kind !== 'person'))
    throw new AdminRefusal('not-allowed', 'certificates.certifiesOnly');
  const { renewOpenPgpKey } = await loadOpenPgpProvisioning();
  const keyIds = records.filter(({ status }) => status === 'active').map(({ facts }) => facts.keyId);
  const isRenewed = await renewOpenPgpKey(deps, keyIds, actor).catch((error: Error) => {
    if (errorCode(error) !== 'no-such-key') throw toRefusal(error);
    throw new AdminRefusal('not-allowed', 'certificates.addSubkeyElsewhere');
  });
  if (!isRenewed) throw refusal('revoked');
  await awaitReadModels(deps);
}
