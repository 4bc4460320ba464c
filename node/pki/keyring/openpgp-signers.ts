/** The OpenPGP keys that may have made a signature of somebody: the gateway's of the domain, the partner's, our people's. */

import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { domainKeysAddress, domainSignerAddress } from '#domain/users/domain-keys.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { ownOpenPgpKeys } from './own-keys.ts';

/** OpenPGP keys that may have made a signature: by key id or fingerprint, and whether an operator trusts them. */
export interface OpenPgpSigners {
  readonly keys: readonly {
    readonly publicKey: Uint8Array;
    readonly fingerprint: string;
    readonly trusted: boolean;
    /** The mail domain for whose people it signs, as the key of their gateway; absent: it is a person's. */
    readonly gatewayOf?: string;
  }[];
}

export function openPgpSigners(
  models: ReadModels,
  request: { readonly addresses: readonly string[] },
): OpenPgpSigners {
  const keys = request.addresses.flatMap((address) => [
    ...gatewayKeys(models, address.slice(address.lastIndexOf('@') + 1)),
    ...models.partnerKeys
      .ofAddress(address)
      .filter((k) => k.status !== 'revoked')
      .map((k) => ({
        publicKey: fromBase64Url(k.facts.publicKey),
        fingerprint: k.fingerprint,
        trusted: k.status === 'trusted',
      })),
    ...ownOpenPgpKeys(models, address).map((k) => ({
      publicKey: k.publicKey,
      fingerprint: k.fingerprint,
      trusted: true,
    })),
  ]);
  return { keys };
}

/** Keys with the name of the domain's gateway; `gatewayOf` only where they are assigned to it, or ours. */
function gatewayKeys(models: ReadModels, domain: string): OpenPgpSigners['keys'] {
  const { partnerKeys, reach } = models;
  const assigned = new Set(reach.of(domain).keys.map(({ key }) => key));
  const names = [domainKeysAddress(domain), domainSignerAddress(domain)];
  const known = new Set(names.flatMap((name) => partnerKeys.ofAddress(name)));
  const partnerEntries = [...known]
    .filter(({ status }) => status !== 'revoked')
    .map(({ facts, fingerprint, status }) => {
      const isAssigned = status !== 'distrusted' && assigned.has(`openpgp/${fingerprint}`);
      const publicKey = fromBase64Url(facts.publicKey);
      return isAssigned
        ? { publicKey, fingerprint, trusted: true, gatewayOf: domain }
        : { publicKey, fingerprint, trusted: status === 'trusted' };
    });
  const ours = ownOpenPgpKeys(models, domainKeysAddress(domain)).map(({ publicKey, fingerprint }) => {
    return { publicKey, fingerprint, trusted: true, gatewayOf: domain };
  });
  return [...partnerEntries, ...ours];
}
