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

interface ListenerPort extends Pick<Endpoint, 'service' | 'name'> {
  readonly port: number | undefined;
  readonly isTls?: boolean | undefined;
}

/** Empty if the section or the port is not configured. */
function toEndpoints(
  section: Section | undefined,
  { service, name, port, isTls = false }: ListenerPort,
): Endpoint[] {
  if (!section || !port) return [];
  const hasProxyProtocol = Boolean(section.proxyProtocol?.length);
  return [{ service, name, address: section.address, port, isTls, hasProxyProtocol }];
}

export function describeOwnEndpoints({
  settings,
  layout,
}: Pick<ProcessContext, 'settings' | 'layout'>): Endpoints {
  const { hostname, receive, web, portal, publish, webmail, health } = settings;
  const hasTls = (server: SharedCertificateServer): boolean => usesTls(settings, layout, server);
  const listeners = [
    ...receive.listeners.flatMap((listener) =>
      toEndpoints(listener, { service: listener.zone, name: listener.name, port: listener.port }),
    ),
    ...buildDeviceListeners(settings).flatMap((listener) =>
      toEndpoints(listener, {
        service: 'submission',
        name: listener.name,
        port: listener.port,
        isTls: listener.isTls,
      }),
    ),
    ...toEndpoints(web, { service: 'web', name: 'admin', port: web.port, isTls: hasTls('web') }),
    ...toEndpoints(web.crl, { service: 'crl', name: 'crl', port: web.crl?.port }),
    ...toEndpoints(portal, {
      service: 'portal',
      name: 'portal',
      port: portal?.port,
      isTls: hasTls('portal'),
    }),
    ...toEndpoints(webmail, {
      service: 'webmail',
      name: 'webmail',
      port: webmail?.port,
      isTls: hasTls('webmail'),
    }),
    ...toEndpoints(publish, {
      service: 'publish',
      name: 'key-server',
      port: publish?.port,
      isTls: hasTls('publish'),
    }),
    ...toEndpoints(publish, { service: 'publish', name: 'key-server-http', port: publish?.httpPort }),
    ...toEndpoints(publish, { service: 'ldap', name: 'ldap', port: publish?.ldapPort }),
    ...toEndpoints(publish, { service: 'ldap', name: 'ldaps', port: publish?.ldapsPort, isTls: true }),
    ...toEndpoints(health, { service: 'health', name: 'health', port: health?.port }),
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
