/** The ports that the settings make the gateway listen on, and the clashes between them. */
import { existsSync } from 'node:fs';
import { isIP } from 'node:net';
import { bracketHost } from './bracket-host.ts';
import { dataLayout } from './layout.ts';
import { HEALTH_PORT } from './setting-defaults.ts';
import type { Settings } from './settings.ts';
import { isWebmailOnly } from './webmail-only.ts';
import { isWildcard } from './wildcard-address.ts';

export interface ListeningPort {
  /** The path of the port's setting. */
  readonly path: readonly (string | number)[];
  readonly address: string;
  readonly port: number;
}

/** Includes the ports that only demo mode or a member of a cluster opens. */
export function listListeningPorts(settings: Settings): ListeningPort[] {
  const { receive, web, portal, webmail, publish, validate, health, cluster, mailboxPort } = settings;
  const list = <Key extends string>(
    section: ListeningPort['path'],
    listener: ({ address: string } & Partial<Record<NoInfer<Key>, number | 'none' | undefined>>) | undefined,
    ...keys: Key[]
  ): ListeningPort[] =>
    keys.flatMap((key) => {
      const port = listener?.[key];
      return listener && typeof port === 'number'
        ? [{ path: [...section, key], address: listener.address, port }]
        : [];
    });
  const link = webmail && {
    address: webmail.builtIn ? cluster.peer.address : webmail.linkAddress,
    linkPort: webmail.linkPort,
  };
  return [
    ...receive.listeners.flatMap((listener, i) => list(['receive', 'listeners', i], listener, 'port')),
    ...list(['receive', 'submission'], receive.submission, 'port', 'tlsPort'),
    ...list(['web'], web, 'port'),
    ...list(['web', 'crl'], web.crl, 'port'),
    ...list(['health'], health, 'port'),
    ...list(['portal'], portal, 'port'),
    ...list(['webmail'], webmail, 'port'),
    ...list(['webmail'], link, 'linkPort'),
    ...list(['publish'], publish, 'port', 'httpPort', 'ldapPort', 'ldapsPort'),
    ...list(['validate', 'ocsp'], validate.ocsp, 'port'),
    ...list(['cluster', 'peer'], cluster.peer, 'port'),
    ...list(['cluster', 'etcd'], cluster.external ? undefined : cluster.etcd, 'clientPort', 'peerPort'),
    ...list([], { address: '127.0.0.1', mailboxPort }, 'mailboxPort'),
  ];
}

/** The fixed ports that this machine opens with these settings. */
export function listOpenPorts(settings: Settings): ListeningPort[] {
  const layout = dataLayout(settings.data);
  const hasOnlyWebmail = isWebmailOnly(layout);
  return listListeningPorts(settings).filter(({ path: [section], port }) => {
    if (port === 0) return false;
    if (hasOnlyWebmail) return section === 'webmail';
    if (section === 'cluster') return existsSync(layout.clusterFile);
    return section !== 'mailboxPort' || settings.tryOut;
  });
}

/** `::` also accepts IPv4 connections, whereas `0.0.0.0` accepts no IPv6 connections. */
const includesAddress = (address: string, other: string): boolean =>
  address === other || (address === '0.0.0.0' ? isIP(other) !== 6 : isWildcard(address));

export const addressesOverlap = (a: string, b: string): boolean =>
  includesAddress(a, b) || includesAddress(b, a);

export interface PortClash extends ListeningPort {
  /** Names the other listener. */
  readonly problem: string;
}

/** Finds the listeners that need the same port as another one of this gateway. One of the two would fail to start. */
export const findPortClashes = (settings: Settings): PortClash[] => findClashesAmong(listOpenPorts(settings));

export function findClashesAmong(ports: readonly ListeningPort[]): PortClash[] {
  return ports.flatMap((listener, i) => {
    const { address, port } = listener;
    const other = ports
      .slice(i + 1)
      .find((candidate) => candidate.port === port && addressesOverlap(candidate.address, address));
    if (!other) return [];
    const problem = `${bracketHost(address)}:${port} is in use by ${other.path.join('.')} too: give one of them another port or address`;
    return [{ ...listener, problem }];
  });
}

/** keepalived needs the health endpoint. Unless it is configured, it takes a loopback port that no other setting names. */
export function resolveHealthEndpoint(settings: Settings): Settings['health'] {
  if (settings.health || settings.service.addresses.length === 0) return settings.health;
  const usedPorts = listListeningPorts(settings).map(({ port }) => port);
  let port = HEALTH_PORT;
  while (usedPorts.includes(port)) port += 1;
  return { address: '127.0.0.1', port };
}
