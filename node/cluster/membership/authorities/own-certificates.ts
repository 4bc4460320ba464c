/**
 * Keeps this gateway's certificates in line with its role and addresses. Its own `keys` process issues them, since
 * every gateway has the cluster key. They are renewed two months before the first expires, or when the CAs change.
 */

import { X509Certificate } from 'node:crypto';
import { additionalTrustedCas, type NodeCas, type RenewalState } from '#domain/cluster/ca-renewal.ts';
import type { ClusterMemberState } from '#domain/cluster/cluster.ts';
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import { NODE_CERTIFICATES, type NodeCertificate } from '#node/cluster/membership/certificate-names.ts';
import { toMemberHosts } from '#node/cluster/membership/own-addresses.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import { saveFormerCertificate } from './former-certificates.ts';
import { type CaKeys, issueCertificates, issuingCaName } from './issue-certificates.ts';
import {
  certificateFile,
  certificatesExpireAtMs,
  ensureNodeKeys,
  writeCas,
  writeCertificates,
} from './node-certificates.ts';

const RENEW_BEFORE_MS = 60 * DAY_MS;

/** Returns true if the certificates or the trusted CAs changed. */
export async function renewOwnCertificates(
  { layout, keys }: { readonly layout: Layout; readonly keys: CaKeys },
  { authorities, renewal }: RenewalState,
  self: ClusterMemberState,
): Promise<boolean> {
  const { cluster } = layout;
  const names = NODE_CERTIFICATES.filter((name) => name !== 'etcd-root' || self.role === 'voter');
  const expiresAtMs = certificatesExpireAtMs(cluster, names);
  const atMs = Date.now();
  const isFresh = expiresAtMs !== null && expiresAtMs - atMs > RENEW_BEFORE_MS;
  const trustChanged = writeCas(cluster, authorities, additionalTrustedCas({ renewal }));
  if (isFresh && allIssuedBy(cluster, names, authorities)) return trustChanged;
  saveFormerCertificate(cluster, new X509Certificate(fromBase64Url(authorities.gateway.certificate)));
  const publicKeys = ensureNodeKeys(cluster, names);
  const hosts = toMemberHosts(self.node, self);
  writeCertificates(cluster, await issueCertificates(keys, authorities, hosts, publicKeys, atMs));
  return true;
}

/** Certificates from an older generation may not have expired, but the current etcd does not trust them. */
function allIssuedBy(folder: string, names: readonly NodeCertificate[], cas: NodeCas): boolean {
  return names.every((name) => {
    const issuer = new X509Certificate(fromBase64Url(cas[issuingCaName(name)].certificate));
    const certificate = new X509Certificate(readTextIfExists(certificateFile(folder, name)) ?? '');
    return certificate.verify(issuer.publicKey);
  });
}
