/**
 * A user's public keys and certificates, with their CAs, for sending to external users.
 *
 * `models.reach` holds the keys that operators assigned to addresses and domains.
 */

import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import type { SignMethod } from '#domain/policy/facts.ts';
import { domainKeysAddress } from '#domain/users/domain-keys.ts';
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { cachedCertificate } from '#node/formats/crypto/x509/certificate-cache.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { knownIssuerChain } from './issuer-chain.ts';
import { type SigningPorts, signingKeys } from './signing-keys.ts';

/** What is attached to a message that sends keys. Empty if the user has none. */
export interface KeysToSend {
  /** DER: the user's own, then the issuers up to the root. */
  readonly certificates: readonly Uint8Array[];
  readonly openPgp: readonly {
    /** Used in the file name. */
    readonly owner: string;
    /** Binary transferable public key. */
    readonly publicKey: Uint8Array;
  }[];
}

export async function keysToSend(
  ports: SigningPorts,
  address: string,
  kinds: readonly SignMethod[],
): Promise<KeysToSend> {
  const smime = kinds.includes('smime') ? (await signingKeys(ports, address, 'smime')).smime : null;
  const openpgp = kinds.includes('openpgp') ? (await signingKeys(ports, address, 'openpgp')).openpgp : null;
  const companyKey = ports.models.ownKeys.companyKey();
  const company =
    companyKey?.status === 'active'
      ? [{ owner: 'company', publicKey: fromBase64Url(companyKey.facts.publicKey) }]
      : [];
  const domain = keysOfDomain(ports, address.slice(address.lastIndexOf('@') + 1));
  const own = [
    ...[smime?.certificate, smime?.encryptionCertificate].filter((der) => der != null),
    ...(smime ? domain.certificates : []),
  ];
  return {
    certificates: withIssuers(own.map(cachedCertificate), ports.models).map(({ der }) => der),
    openPgp:
      openpgp === null
        ? []
        : [{ owner: address, publicKey: openpgp.publicKey }, ...domain.openPgp, ...company],
  };
}

/** The domain's signing and decryption keys that are still valid. */
function keysOfDomain({ models, nowMs }: SigningPorts, domain: string): KeysToSend {
  const name = domainKeysAddress(domain);
  const own = models.people.person(name);
  const inUse = [
    own?.smime?.signature.certificate,
    own?.smime?.encryption.certificate,
    own?.openPgp?.fingerprint,
  ];
  // A key that names the domain's reserved address is sent only while in use, even if it is also assigned to the
  // domain.
  const hasDomainAddress = (id: string): boolean =>
    models.certificates.ofAddress(name).some(({ facts }) => facts.sha256 === id) ||
    models.ownKeys.ofAddress(name).some(({ facts }) => facts.fingerprint === id);
  const assigned = models.reach.of(domain).keys.map(({ key }) => key.slice(key.indexOf('/') + 1));
  const others = assigned.filter((id) => !hasDomainAddress(id));
  const ids = [...new Set([...inUse, ...others])].filter((id) => id !== undefined);
  const certificates = ids.flatMap((id) => {
    const known = models.certificates.get(id);
    const isValid = known?.facts.keyId && known.status === 'known' && known.facts.notAfter > nowMs();
    return isValid ? [fromBase64Url(known.facts.der)] : [];
  });
  const openPgp = ids.flatMap((id) => {
    const key = models.ownKeys.ofFingerprint(id);
    return key?.status === 'active' ? [{ owner: domain, publicKey: fromBase64Url(key.facts.publicKey) }] : [];
  });
  return { certificates, openPgp };
}

/** Appends the issuers, without duplicates. Includes the root, which the recipient has to trust. */
function withIssuers(own: readonly X509Certificate[], models: ReadModels): X509Certificate[] {
  const all = [...own, ...own.flatMap((item) => knownIssuerChain(models, item))];
  return [...new Map(all.map((item) => [item.sha256, item])).values()];
}
