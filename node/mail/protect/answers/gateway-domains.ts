/**
 * For which mail domains a certificate or key signs as that of their gateway.
 *
 * It has to name the domain, and somebody here has to say that it may: whoever has the right mailbox at a provider gets a
 * certificate with that name, too. An operator says so by assigning the certificate, or an authority above it, to the domain.
 */

import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { domainKeysAddress, domainSignerAddress } from '#domain/users/domain-keys.ts';
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { domainsNamed } from '#node/formats/crypto/x509/domains-named.ts';
import type { OpenPgpSignersAnswer } from '#node/mail/protect/pipeline/facts.ts';
import { rememberedCertificate } from '#node/mail/protect/pipeline/remembered-certificate.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { ownOpenPgpKeys } from './own-keys.ts';

/** On whose word a certificate is judged: an operator's for it, or authorities that alone count; null: as any other. */
export type Voucher = 'operator' | readonly X509Certificate[] | null;

/** `isGood`: whether nothing is wrong with it, on that word. */
export async function gatewayDomains(
  models: ReadModels,
  leaf: X509Certificate,
  isGood: (voucher: Voucher) => Promise<boolean>,
): Promise<string[]> {
  const domains: string[] = [];
  for (const domain of domainsNamed(leaf)) {
    const voucher = voucherFor(models, leaf, domain);
    if (voucher !== undefined && (await isGood(voucher))) domains.push(domain);
  }
  return domains;
}

/** Undefined: nobody vouches for it. */
function voucherFor(models: ReadModels, leaf: X509Certificate, domain: string): Voucher | undefined {
  const { certificates, people, reach } = models;
  const assigned = reach.of(domain).keys.map(({ key }) => key.replace(/^smime\//, ''));
  if (assigned.includes(leaf.sha256)) return 'operator';
  const isOurs = certificates.get(leaf.sha256)?.facts.keyId != null;
  if (isOurs && people.domainOf(`@${domain}`) !== null) return null;
  const authorities = assigned.flatMap((sha256) => {
    const known = certificates.get(sha256);
    if (!known?.facts.usages.includes('ca') || known.status !== 'known' || known.trust === 'distrusted')
      return [];
    return [rememberedCertificate(fromBase64Url(known.facts.der))];
  });
  return authorities.length > 0 ? authorities : undefined;
}

/** Keys with the name of the domain's gateway; `gatewayOf` only where they are assigned to it, or ours. */
export function gatewayKeys(models: ReadModels, domain: string): OpenPgpSignersAnswer['keys'] {
  const { partnerKeys, reach } = models;
  const assigned = new Set(reach.of(domain).keys.map(({ key }) => key));
  const names = [domainKeysAddress(domain), domainSignerAddress(domain)];
  const known = new Set(names.flatMap((name) => partnerKeys.ofAddress(name)));
  const theirs = [...known]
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
  return [...theirs, ...ours];
}
