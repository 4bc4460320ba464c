/**
 * An operator's word about a partner's OpenPGP key. The company key certifies what is trusted, so that the word goes along where
 * the key is exported to: a local certification for our own people, a public one for everybody, if the operator wants that.
 */

import { fromBase64Url, toBase64Url } from '#domain/kernel/canonical-json.ts';
import { partnerKeyDecider, partnerKeyStream } from '#domain/pki/keys/partner-key.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import { metaOf, perform, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { companyCertifier } from '#node/pki/ca/company-key.ts';
import type { KnownPartnerKey } from '#projections/partner-keys.ts';
import { openPgpCertification } from './lazy-openpgp.ts';

export async function trustPartnerKey(
  deps: ServiceDeps,
  { fingerprint, facts }: KnownPartnerKey,
  { trust, publicly }: { readonly trust: 'trusted' | 'distrusted'; readonly publicly: boolean },
  by: Actor,
): Promise<void> {
  const stream = partnerKeyStream(fingerprint);
  const type = trust === 'trusted' ? ('TrustPartnerKey' as const) : ('DistrustPartnerKey' as const);
  await perform(deps, partnerKeyDecider, stream, { type, at: by.atMs }, by);
  const { certifiedKey, isCertifiedBy: hasWordOf } = await openPgpCertification();
  const publicKey = fromBase64Url(facts.publicKey);
  const company = deps.models.ownKeys.companyKey()?.facts.fingerprint;
  if (trust === 'distrusted' && (company === undefined || !hasWordOf(publicKey, company))) return;
  const certifier = await companyCertifier(deps, metaOf(by));
  if (!certifier) return;
  const word = trust === 'distrusted' ? 'withdrawn' : publicly ? 'public' : 'local';
  const certified = await certifiedKey(publicKey, certifier, word, by.atMs);
  const command = {
    type: 'ImportPartnerKey',
    fingerprint,
    origin: 'operator',
    ...facts,
    publicKey: toBase64Url(certified),
    at: by.atMs,
  } as const;
  await perform(deps, partnerKeyDecider, stream, command, { ...by, requestId: `${by.requestId}|word` });
}
