/** The certificates and keys of one address or domain. */

import { domainKeysAddress } from '#domain/users/domain-keys.ts';
import { addressOf, domainOf } from '#node/admin/features/users/users/parse-address.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { rowById } from './certificate-list.ts';
import { ownKeyRow, type RowDeps } from './certificate-rows.ts';
import type { CertificateRow } from './certificates-types.ts';
import { fingerprintIn } from './known-certificates.ts';

/** Newest first. Includes those that an operator has assigned to it and, for an address, to its domain. */
export async function keysOfOwner(
  deps: ServiceDeps,
  owner: string,
  rows: RowDeps,
): Promise<CertificateRow[]> {
  const { certificates, partnerKeys, ownKeys, reach } = deps.models;
  const address = owner.includes('@') ? addressOf(owner) : domainKeysAddress(domainOf(owner));
  const ids = reach
    .namesOf(address)
    .flatMap((name) => [
      ...certificates.withAddress(name).map(({ facts }) => `smime/${facts.sha256}`),
      ...partnerKeys.ofAddress(name).map(({ fingerprint }) => `openpgp/${fingerprint}`),
      ...ownKeys
        .ofAddress(name)
        .flatMap(({ facts }) => (facts.fingerprint ? `openpgp/${facts.fingerprint}` : [])),
      ...reach.keysFor(name, true).map(({ key }) => key),
    ]);
  const found = await Promise.all(
    [...new Set(ids)].map((id) => {
      const own = ownKeys.ofFingerprint(fingerprintIn(id));
      return own ? ownKeyRow(own, rows) : rowById(deps, id, rows);
    }),
  );
  return found.filter((row) => row !== null).sort((a, b) => b.notBeforeMs - a.notBeforeMs);
}
