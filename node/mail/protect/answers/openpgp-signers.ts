/** The OpenPGP keys that may have made a signature of somebody: the gateway's of the domain, the partner's, our people's. */
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import type { OpenPgpSignersAnswer, Questions } from '#node/mail/protect/pipeline/facts.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { gatewayKeys } from './gateway-domains.ts';
import { ownOpenPgpKeys } from './own-keys.ts';

export function openPgpSigners(
  models: ReadModels,
  question: Questions['openPgpSigners'][0],
): OpenPgpSignersAnswer {
  const keys = question.addresses.flatMap((address) => [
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
