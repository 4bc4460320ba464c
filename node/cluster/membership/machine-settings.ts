/** Derives the settings that make a gateway reachable for the others from what its machine knows. */
import { createSocket } from 'node:dgram';
import { lookup, lookupService } from 'node:dns/promises';
import { once } from 'node:events';
import { isIP } from 'node:net';
import { hostname as kernelHostname } from 'node:os';
import { isLoopback } from '#node/platform/config/address-syntax.ts';
import type { EntryChange } from '#node/platform/config/apply-yaml-changes.ts';
import { bracketHost } from '#node/platform/config/bracket-host.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { isSameHost } from '#node/platform/service-address/local-addresses.ts';

/** Empty if the name does not resolve. */
export async function resolveHost(name: string): Promise<string[]> {
  const results = await lookup(name, { all: true }).catch(() => []);
  return results.map(({ address }) => address);
}

/** What `hostname --fqdn` prints, or null if the machine has no domain name. */
export async function findMachineName(): Promise<string | null> {
  const name = kernelHostname().toLowerCase();
  if (name.includes('.')) return name;
  for (const address of await resolveHost(name)) {
    const found = (await lookupService(address, 0).catch(() => null))?.hostname.toLowerCase();
    if (found?.startsWith(`${name}.`)) return found;
  }
  return null;
}

/** This machine's address on the route to `host`, or null if there is no route. Sends nothing. */
export async function findSourceAddress(host: string, port: number): Promise<string | null> {
  const [target] = await resolveHost(host);
  if (target === undefined) return null;
  const socket = createSocket(isIP(target) === 6 ? 'udp6' : 'udp4');
  try {
    socket.connect(port, target);
    await once(socket, 'connect');
    return socket.address().address;
  } catch {
    return null;
  } finally {
    socket.close();
  }
}

/** False as long as the gateway has the defaults, which no other machine can reach. */
export const hasClusterAddress = ({ cluster: { peer } }: Settings): boolean =>
  !isLoopback(peer.address) || peer.advertise !== undefined;

/**
 * A member cannot change its etcd host, so a name is better than an address. Debian often maps the machine's own name to
 * 127.0.1.1, however, where the gateway would not find its own etcd.
 */
export async function deriveClusterAddresses(
  { cluster: { peer, etcd, external } }: Settings,
  hostname: string,
  address: string,
): Promise<EntryChange[]> {
  const resolved = await resolveHost(hostname);
  const isOwnName = resolved.length > 0 && resolved.every((other) => isSameHost(other, address));
  const host = isOwnName ? hostname : address;
  const peerChanges = [
    { path: ['cluster', 'peer', 'address'], value: address },
    { path: ['cluster', 'peer', 'advertise'], value: `${bracketHost(host)}:${peer.port}` },
  ];
  if (external || !isLoopback(etcd.address)) return peerChanges;
  return [
    ...peerChanges,
    { path: ['cluster', 'etcd', 'address'], value: address },
    { path: ['cluster', 'etcd', 'advertiseHost'], value: host },
  ];
}
