/**
 * This gateway's certificates from retired gateway CAs: `cluster/former/<CA>.crt`. They are presented to peers that
 * trust nothing newer, so that a gateway removed while offline can learn of its removal from an authenticated source.
 * They grant no access: client certificates from a retired CA are never accepted.
 */

import { X509Certificate } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { caServerName, findIssuerInBundle, parseCaBundle } from '#node/cluster/peer/link/peer-identity.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { FOLDER_MODE } from '#node/platform/files/modes.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import { caCertificateFile, certificateFile } from './node-certificates.ts';

const EXTENSION = '.crt';

const formerFolder = (cluster: string): string => join(cluster, 'former');

/** Call before replacing this gateway's certificate. Saves it if its CA is not `issuer`. */
export function saveFormerCertificate(cluster: string, issuer: X509Certificate): void {
  const pem = readTextIfExists(certificateFile(cluster, 'gateway'));
  const trusted = readTextIfExists(caCertificateFile(cluster, 'gateway')) ?? '';
  const former = pem === null ? null : findIssuerInBundle(trusted, new X509Certificate(pem));
  if (pem === null || former === null || former.raw.equals(issuer.raw)) return;
  mkdirSync(formerFolder(cluster), { recursive: true, mode: FOLDER_MODE });
  writeDurable(join(formerFolder(cluster), `${caServerName(former)}${EXTENSION}`), pem + former.toString());
}

/** The certificate and its CA in PEM, keyed by the TLS server name that selects them. */
export function readFormerCertificates({ cluster }: Pick<Layout, 'cluster'>): ReadonlyMap<string, string> {
  const folder = formerFolder(cluster);
  const trustedPem = readTextIfExists(caCertificateFile(cluster, 'gateway')) ?? '';
  const trusted = parseCaBundle(trustedPem).map(caServerName);
  const names = existsSync(folder) ? readdirSync(folder).filter((name) => name.endsWith(EXTENSION)) : [];
  const former = names
    .map((name) => name.slice(0, -EXTENSION.length))
    .filter((name) => !trusted.includes(name));
  return new Map(former.map((name) => [name, readTextIfExists(join(folder, `${name}${EXTENSION}`)) ?? '']));
}
