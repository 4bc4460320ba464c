/** The certificates and keys of one address or domain. */

import { domainKeysAddress } from '#domain/users/domain-keys.ts';
import { parseAddressInput, parseDomainInput } from '#node/admin/features/users/users/parse-address.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { findRowById } from './certificate-list.ts';
import { type RowDeps, toOwnKeyRow } from './certificate-rows.ts';
import type { CertificateRow } from './certificates-types.ts';
import { fingerprintFromId } from './known-certificates.ts';

/** Newest first. Includes those that an operator has assigned to it and, for an address, to its domain. */
export async function listOwnerKeys(
  deps: ServiceDeps,
  owner: string,
  rowDeps: RowDeps,
): Promise<CertificateRow[]> {
  const { certificates, partnerKeys, ownKeys, keyAssignments } = deps.models;
  const address = owner.includes('@') ? parseAddressInput(owner) : domainKeysAddress(parseDomainInput(owner));
  const ids = keyAssignments
    .listAddressVariants(address)
    .flatMap((name) => [
      ...certificates.listAllByAddress(name).map(({ facts }) => `smime/${facts.sha256}`),
      ...partnerKeys.listByAddress(name).map(({ fingerprint }) => `openpgp/${fingerprint}`),
      ...ownKeys
        .listByAddress(name)
        .flatMap(({ facts }) => (facts.fingerprint ? `openpgp/${facts.fingerprint}` : [])),
      ...keyAssignments.listAssignedKeys(name, true).map(({ key }) => key),
    ]);
  const keyRows = await Promise.all(
    [...new Set(ids)].map((id) => {
      const ownKey = ownKeys.findByFingerprint(fingerprintFromId(id));
      return ownKey ? toOwnKeyRow(ownKey, rowDeps) : findRowById(deps, id, rowDeps);
    }),
  );
  return keyRows.filter((row) => row !== null).sort((a, b) => b.notBeforeMs - a.notBeforeMs);
}
