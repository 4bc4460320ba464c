/** Where `web` installs the certificates that all gateways share, and whether a server has any other. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Layout } from '#node/platform/config/layout.ts';
import type { Settings } from '#node/platform/config/settings.ts';

/** Of the webmail servers, only built-in ones get the shared certificate. */
export const SHARED_CERTIFICATE_SERVERS = ['receive', 'portal', 'publish', 'web', 'webmail'] as const;
export type SharedCertificateServer = (typeof SHARED_CERTIFICATE_SERVERS)[number];

export const isSharedCertificateServer = (server: string): server is SharedCertificateServer =>
  SHARED_CERTIFICATE_SERVERS.some((name) => name === server);

/** The chain and the key. Each has its own folder, because a server must not read the others' keys. */
export const sharedCertificatePath = (layout: Layout, server: SharedCertificateServer): string =>
  join(layout.serverCertificates, `shared-${server}`, 'server.pem');

export function hasOwnCertificate(settings: Settings, server: SharedCertificateServer): boolean {
  const section: { tls?: string; tlsCertificate?: string | undefined } | undefined = settings[server];
  return section?.tlsCertificate !== undefined || section?.tls === 'own-ca';
}

export const usesTls = (settings: Settings, layout: Layout, server: SharedCertificateServer): boolean =>
  hasOwnCertificate(settings, server) || existsSync(sharedCertificatePath(layout, server));
