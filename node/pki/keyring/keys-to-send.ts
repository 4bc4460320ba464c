/**
 * A user's public keys and certificates, with their CAs, for sending to external users.
 *
 * `models.keyAssignments` holds the keys that operators assigned to addresses and domains.
 */

import { getDomain } from '#domain/formats/address/address.ts';
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import type { SignMethod } from '#domain/policy/facts.ts';
import { domainKeysAddress } from '#domain/users/domain-keys.ts';
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { readCertificateCached } from '#node/formats/crypto/x509/certificate-cache.ts';
import { isIssuerRevoked } from '#node/pki/ca/certified-keys.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { getKnownIssuerChain } from './issuer-chain.ts';
import { ensureSigningKeys, type SigningPorts } from './signing-keys.ts';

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

export async function collectKeysToSend(
  ports: SigningPorts,
  address: string,
  kinds: readonly SignMethod[],
): Promise<KeysToSend> {
  const smime = kinds.includes('smime') ? (await ensureSigningKeys(ports, address, 'smime')).smime : null;
  const openpgp = kinds.includes('openpgp')
    ? (await ensureSigningKeys(ports, address, 'openpgp')).openpgp
    : null;
  const companyKey = ports.models.ownKeys.companyKey();
  const company =
    companyKey?.status === 'active'
      ? [{ owner: 'company', publicKey: fromBase64Url(companyKey.facts.publicKey) }]
      : [];
  const domain = collectDomainKeys(ports, getDomain(address));
  const own = [
    ...[smime?.certificate, smime?.encryptionCertificate].filter((der) => der != null),
    ...(smime ? domain.certificates : []),
  ];
  return {
    certificates: withIssuers(own.map(readCertificateCached), ports.models).map(({ der }) => der),
    openPgp:
      openpgp === null
        ? []
        : [{ owner: address, publicKey: openpgp.publicKey }, ...domain.openPgp, ...company],
  };
}

/** The domain's signing and decryption keys that are still valid. */
function collectDomainKeys({ models, nowMs }: SigningPorts, domain: string): KeysToSend {
  const domainAddress = domainKeysAddress(domain);
  const domainUser = models.users.findEnrolled(domainAddress);
  const inUse = [
    domainUser?.smime?.signature.certificate,
    domainUser?.smime?.encryption.certificate,
    domainUser?.openPgp?.fingerprint,
  ];
  // A key that names the domain's reserved address is sent only while in use, even if it is also assigned to the
  // domain.
  const hasDomainAddress = (id: string): boolean =>
    models.certificates.listByAddress(domainAddress).some(({ facts }) => facts.sha256 === id) ||
    models.ownKeys.listByAddress(domainAddress).some(({ facts }) => facts.fingerprint === id);
  const assigned = models.keyAssignments.get(domain).keys.map(({ key }) => key.slice(key.indexOf('/') + 1));
  const otherAssignedIds = assigned.filter((id) => !hasDomainAddress(id));
  const ids = [...new Set([...inUse, ...otherAssignedIds])].filter((id) => id !== undefined);
  const certificates = ids.flatMap((id) => {
    const certificate = models.certificates.get(id);
    const isValid =
      certificate?.facts.keyId && certificate.status === 'known' && certificate.facts.notAfter > nowMs();
    return isValid && !isIssuerRevoked(models, certificate) ? [fromBase64Url(certificate.facts.der)] : [];
  });
  const openPgp = ids.flatMap((id) => {
    const key = models.ownKeys.findByFingerprint(id);
    return key?.status === 'active' ? [{ owner: domain, publicKey: fromBase64Url(key.facts.publicKey) }] : [];
  });
  return { certificates, openPgp };
}

/** Appends the issuers, without duplicates. Includes the root, which the recipient has to trust. */
function withIssuers(own: readonly X509Certificate[], models: ReadModels): X509Certificate[] {
  const all = [...own, ...own.flatMap((item) => getKnownIssuerChain(models, item))];
  return [...new Map(all.map((item) => [item.sha256, item])).values()];
}
