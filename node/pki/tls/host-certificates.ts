/**
 * The certificates for the domains' own host names. `web` installs them for the portal, and the gateways send them to
 * the webmail servers.
 */
import { hash } from 'node:crypto';
import { join } from 'node:path';
import { z } from 'zod';
import type { HostServer } from '#domain/admin/system/shared-certificates.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import type { ServerCertificate } from './certificate-folder.ts';

/** A storage format and a protocol: fields may only be added. */
export const hostCertificatesSchema = z.array(
  z.object({
    host: z.string().max(253),
    /** The chain and the key. Null until the first order is complete. */
    pem: z.string().nullable(),
    /** Present if the webmail server is to answer ACME challenges. `thumbprint` is that of the account's public key. */
    challenge: z
      .object({ port: z.number().int().min(1).max(65_535), thumbprint: z.string().regex(/^[\w-]{43}$/) })
      .optional(),
  }),
);

export type HostCertificates = z.infer<typeof hostCertificatesSchema>;

/** Only the portal can read its file. `protect` reads webmail's, and passes it on to `send`. */
export const hostCertificatesPath = (
  layout: Pick<Layout, 'serverCertificates'>,
  server: HostServer,
): string => join(layout.serverCertificates, server === 'portal' ? 'shared-portal' : 'webmail', 'hosts.json');

export const parseHostCertificates = (text: string | null): HostCertificates =>
  hostCertificatesSchema.parse(JSON.parse(text ?? '[]'));

/** A webmail server reports this, so that the gateways know what it has installed. */
export const hostCertificatesDigest = (hosts: HostCertificates): string =>
  hash('sha256', JSON.stringify(hosts)).slice(0, 16);

export function certificatesByHost(hosts: HostCertificates): ReadonlyMap<string, ServerCertificate> {
  return new Map(
    hosts.flatMap(({ host, pem }) =>
      pem === null ? [] : [[host, { cert: Buffer.from(pem), key: Buffer.from(pem) }]],
    ),
  );
}
