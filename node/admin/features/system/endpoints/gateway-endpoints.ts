/** A gateway's host name and listeners, as it describes them to the other gateways. */
import { isIP } from 'node:net';
import { z } from 'zod';
import { isHostName } from '#node/formats/crypto/x509/issue-server-certificate.ts';
import { buildDeviceListeners } from '#node/mail/receive/device-listeners.ts';
import { type SharedCertificateServer, usesTls } from '#node/pki/tls/shared-certificate-file.ts';
import type { ProcessContext } from '#node/platform/runtime/running-process.ts';

const endpointSchema = z.object({
  /** `inside`, `outside`, `submission`, `web`, `crl`, `portal`, `webmail`, `publish`, `ldap` or `health`. */
  service: z.string(),
  /** Identifies the listener on all gateways. */
  name: z.string(),
  address: z.string(),
  port: z.number().int(),
  /** TLS starts with the connection. */
  isTls: z.boolean(),
  hasProxyProtocol: z.boolean(),
});

export const endpointsSchema = z.object({ hostname: z.string(), listeners: z.array(endpointSchema) });

export type Endpoint = z.infer<typeof endpointSchema>;
export type Endpoints = z.infer<typeof endpointsSchema>;

export interface Gateway extends Endpoints {
  readonly name: string;
  /** The host at which the other gateways reach it; for a standalone gateway, its host name. */
  readonly host: string;
  /** The gateway has never reported its listeners, so they are assumed to match this gateway's. */
  readonly isAssumed: boolean;
}

interface Section {
  readonly address: string;
  readonly proxyProtocol?: readonly string[] | undefined;
}

export function describeOwnEndpoints({
  settings,
  layout,
}: Pick<ProcessContext, 'settings' | 'layout'>): Endpoints {
  const { hostname, receive, web, portal, publish, webmail, health } = settings;
  const toEndpoints = (
    service: string,
    name: string,
    section: Section | undefined,
    port: number | undefined,
    isTls = false,
  ): Endpoint[] =>
    section && port
      ? [
          {
            service,
            name,
            address: section.address,
            port,
            isTls,
            hasProxyProtocol: Boolean(section.proxyProtocol?.length),
          },
        ]
      : [];
  const hasTls = (server: SharedCertificateServer): boolean => usesTls(settings, layout, server);
  const listeners = [
    ...receive.listeners.flatMap((listener) =>
      toEndpoints(listener.zone, listener.name, listener, listener.port),
    ),
    ...buildDeviceListeners(settings).flatMap((listener) =>
      toEndpoints('submission', listener.name, listener, listener.port, listener.isTls),
    ),
    ...toEndpoints('web', 'admin', web, web.port, hasTls('web')),
    ...toEndpoints('crl', 'crl', web.crl, web.crl?.port),
    ...toEndpoints('portal', 'portal', portal, portal?.port, hasTls('portal')),
    ...toEndpoints('webmail', 'webmail', webmail, webmail?.port, hasTls('webmail')),
    ...toEndpoints('publish', 'key-server', publish, publish?.port, hasTls('publish')),
    ...toEndpoints('publish', 'key-server-http', publish, publish?.httpPort),
    ...toEndpoints('ldap', 'ldap', publish, publish?.ldapPort),
    ...toEndpoints('ldap', 'ldaps', publish, publish?.ldapsPort, true),
    ...toEndpoints('health', 'health', health, health?.port),
  ];
  return { hostname, listeners };
}

/** Only these may go into another program's configuration: the settings accept any text as a host. */
export const isDnsName = (text: string): boolean => isIP(text) === 0 && isHostName(text);
export const isHost = (text: string): boolean =>
  isHostName(text) || (isIP(text) !== 0 && !text.includes('%'));

/** The gateways' names in DNS, each once. */
export const uniqueHostnames = (gateways: readonly Gateway[]): string[] => [
  ...new Set(gateways.map(({ hostname }) => hostname.toLowerCase()).filter(isDnsName)),
];

export const assumedListenerWarnings = (gateways: readonly Gateway[]): string[] =>
  gateways
    .filter(({ isAssumed }) => isAssumed)
    .map(
      ({ name }) =>
        `${name} is down or runs an older version, and has never reported its listeners. Its ports are assumed to be the same as here.`,
    );
