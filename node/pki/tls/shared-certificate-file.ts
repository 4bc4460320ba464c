/** Where `web` installs the servers' certificates, and whether a server has one. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Layout } from '#node/platform/config/layout.ts';
import type { Settings } from '#node/platform/config/settings.ts';

/** Of the webmail servers, only built-in ones get the shared certificate. */
export const SHARED_CERTIFICATE_SERVERS = ['receive', 'portal', 'publish', 'web', 'webmail'] as const;
export type SharedCertificateServer = (typeof SHARED_CERTIFICATE_SERVERS)[number];

/** The chain and the key. Each has its own folder, because a server must not read the others' keys. */
export const sharedCertificatePath = (layout: Layout, server: SharedCertificateServer): string =>
  join(layout.serverCertificates, `shared-${server}`, 'server.pem');

/** An uploaded or ordered certificate. The second path applies if each server runs as its own user, which must not read the others' keys. */
export const managedFilePaths = (
  { serverCertificates }: Layout,
  server: SharedCertificateServer,
): [string, string] => [
  join(serverCertificates, `${server}.pem`),
  join(serverCertificates, server, `${server}.pem`),
];

/** What a confined server must be allowed to read. Installing a certificate does not change the list, so it needs no restart. */
export function listCertificateFiles(
  settings: Settings,
  layout: Layout,
  server: SharedCertificateServer,
): string[] {
  const { tlsCertificate, tlsKey } = settings[server] ?? {};
  const paths = [
    sharedCertificatePath(layout, server),
    ...managedFilePaths(layout, server),
    tlsCertificate,
    tlsKey,
  ];
  return [...new Set(paths)].filter((path) => path !== undefined);
}

function hasOwnCertificate(settings: Settings, server: SharedCertificateServer): boolean {
  const section: { tls?: string; tlsCertificate?: string | undefined } | undefined = settings[server];
  return section?.tlsCertificate !== undefined || section?.tls === 'own-ca';
}

export const usesTls = (settings: Settings, layout: Layout, server: SharedCertificateServer): boolean =>
  hasOwnCertificate(settings, server) || existsSync(sharedCertificatePath(layout, server));
