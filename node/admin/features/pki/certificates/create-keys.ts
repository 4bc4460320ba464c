/**
 * Creates keys on an operator's request, for a user or a whole mail domain. Domain keys sign and decrypt for everyone
 * in the domain, for gateway-to-gateway encryption with partners.
 */

import { randomUUID } from 'node:crypto';
import { canonicalDomain } from '#domain/formats/address/address.ts';
import { domainKeysAddress } from '#domain/users/domain-keys.ts';
import { addressOf } from '#node/admin/features/users/users/parse-address.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import {
  awaitReadModels,
  refusal,
  type ServiceDeps,
  toRefusal,
} from '#node/admin/server/api/service-deps.ts';
import type { CertificateAuthority } from '#node/pki/ca/certificate-authority.ts';
import { errorCode } from '#node/storage/ledger/execute.ts';
import { openPgpProvisioning } from './lazy-openpgp.ts';

/** `address` may also be one of our domains. `isAnew` issues a certificate even if a valid one exists. */
export async function createKeys(
  deps: ServiceDeps & { readonly authority: CertificateAuthority },
  request: { address: string; technology: 'smime' | 'openpgp'; isAnew?: boolean },
  by: Actor,
): Promise<string[]> {
  const wholeDomain = canonicalDomain(request.address.replace(/^@/, ''));
  const address = wholeDomain === null ? addressOf(request.address) : domainKeysAddress(wholeDomain);
  const domain = deps.models.people.domainOf(address);
  if (!domain) throw new AdminRefusal('not-allowed', 'certificates.ownerOutside');
  const name = deps.models.people.person(address)?.name ?? wholeDomain ?? '';
  const meta = { ...by, requestId: randomUUID() };
  const reissue = { before: by.atMs, keepKeys: false };
  let ids: string[];
  try {
    if (request.technology === 'openpgp') {
      const { provisionOpenPgpKey } = await openPgpProvisioning();
      const { language } = domain.settings;
      const done = await provisionOpenPgpKey(deps, { address, name, language }, meta);
      if (done.kind === 'refused') throw refusal(done.refusal);
      ids = [`openpgp/${done.fingerprint}`];
    } else {
      const done = await deps.authority.enrol({ address, name, ...(request.isAnew && { reissue }) }, meta);
      if (done.kind === 'refused') throw refusal(done.refusal);
      const { signature, encryption } = done.smime;
      // Domain keys are mainly for decryption, so list that certificate first.
      const both = wholeDomain === null ? [signature, encryption] : [encryption, signature];
      ids = [...new Set(both.map(({ certificate }) => `smime/${certificate}`))];
    }
    await awaitReadModels(deps);
  } catch (error) {
    throw toRefusal(error as Error);
  }
  return ids;
}

/** Renews one of our OpenPGP keys on request. It gets a new encryption subkey and keeps its fingerprint. */
export async function renewOwnKey(deps: ServiceDeps, fingerprint: string, by: Actor): Promise<void> {
  const records = deps.models.ownKeys.allOfFingerprint(fingerprint);
  if (records.length === 0) throw refusal('unknown');
  if (records.some(({ facts }) => facts.owner.kind !== 'person'))
    throw new AdminRefusal('not-allowed', 'certificates.certifiesOnly');
  const { renewOpenPgpKey } = await openPgpProvisioning();
  const keyIds = records.filter(({ status }) => status === 'active').map(({ facts }) => facts.keyId);
  const isDone = await renewOpenPgpKey(deps, keyIds, by).catch((error: Error) => {
    if (errorCode(error) !== 'no-such-key') throw toRefusal(error);
    throw new AdminRefusal('not-allowed', 'certificates.addSubkeyElsewhere');
  });
  if (!isDone) throw refusal('revoked');
  await awaitReadModels(deps);
}
