/** Selects the keys in an imported file that become domain keys. */

import { hash } from 'node:crypto';
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { readCertificate, type X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { isCa } from '#node/formats/crypto/x509/mail-usage.ts';
import { previewCertificate } from './import-certificate.ts';
import { type DomainKey, toOpenPgpDomainKey, toSmimeDomainKey } from './import-domain-keys.ts';
import { previewPartnerKey } from './import-partner-key.ts';
import { type ParsedImport, readableCertificates } from './parse-import-file.ts';

/** Returns the file's private keys or, if it has none, its public keys. Omits the CAs of their chains. */
export async function findDomainKeys(
  deps: ServiceDeps,
  parsed: ParsedImport,
  listedDomains: readonly string[] | undefined,
  atMs: number,
): Promise<DomainKey[]> {
  if (!listedDomains) return [];
  const ownKeyHashes = parsed.smime
    .flatMap((file) => file.keys)
    .map(({ source }) => hash('sha256', source.publicKey));
  const isOwnSmime = ownKeyHashes.length > 0;
  const keys = selectCertificates(deps, parsed, ownKeyHashes).map((certificate) =>
    toSmimeDomainKey(previewCertificate(deps, certificate, atMs), certificate, {
      isOwn: isOwnSmime,
      listedDomains,
    }),
  );
  const isOwnOpenPgp = parsed.ownOpenPgp.length > 0;
  const openPgpKeys = isOwnOpenPgp
    ? parsed.ownOpenPgp.map(({ keyData }) => keyData.publicKey)
    : parsed.partnerKeys;
  for (const key of openPgpKeys) {
    const entry = await previewPartnerKey(deps, key, atMs);
    if (entry.id !== null) keys.push(toOpenPgpDomainKey(entry, { isOwn: isOwnOpenPgp, listedDomains }));
  }
  return keys;
}

/** The certificates of the private keys, which may be stored already. Without private keys, the file's leaf certificates. */
function selectCertificates(
  { models }: ServiceDeps,
  parsed: ParsedImport,
  ownKeyHashes: readonly string[],
): X509Certificate[] {
  const stored = ownKeyHashes
    .flatMap((publicKeySha256) => models.certificates.listByKey(publicKeySha256))
    .map(({ facts }) => readCertificate(fromBase64Url(facts.der)));
  const byFingerprint = new Map(
    [...readableCertificates(parsed), ...stored].map((certificate) => [certificate.sha256, certificate]),
  );
  const candidates = [...byFingerprint.values()];
  const leaves = candidates.filter((certificate) => !isCa(certificate));
  if (ownKeyHashes.length === 0) return leaves.length > 0 ? leaves : candidates;
  return candidates.filter((certificate) => ownKeyHashes.includes(certificate.publicKeySha256));
}
