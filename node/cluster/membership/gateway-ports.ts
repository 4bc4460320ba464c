/** The ports on which other gateways connect to this one, and the probes that test them. */
import { once } from 'node:events';
import { connect, createServer, type Server } from 'node:net';
import { splitAddress } from '#node/cluster/peer/link/peer-client.ts';
import { isLoopback } from '#node/platform/config/address-syntax.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { isWildcard } from '#node/platform/config/wildcard-address.ts';
import type { GatewayPort } from './join-protocol.ts';
import { ownAddresses } from './own-addresses.ts';

const CONNECT_TIMEOUT_MS = 5000;

/** `address` and `localPort` are what the gateway listens on. */
export interface LocalPort extends GatewayPort {
  readonly address: string;
  readonly localPort: number;
}

export function listGatewayPorts(settings: Settings): LocalPort[] {
  const { cluster, receive, webmail, portal, publish, web, service } = settings;
  const { peer, etcd } = cluster;
  const [host, peerPort] = splitAddress(ownAddresses(settings).peerAddress);
  const ports: LocalPort[] = [
    { purpose: 'peer', host, port: Number(peerPort), address: peer.address, localPort: peer.port },
  ];
  const add = (purpose: GatewayPort['purpose'], address: string, port: number, portHost = host): number =>
    ports.push({ purpose, host: portHost, port, address, localPort: port });
  if (!cluster.external)
    for (const port of [etcd.clientPort, etcd.peerPort])
      add('etcd', etcd.address, port, etcd.advertiseHost ?? etcd.address);
  if (webmail?.builtIn) add('webmail-link', peer.address, webmail.linkPort);
  // A drill connects to the virtual IP addresses, and so to the gateway that holds them.
  const services = [
    ['smtp', receive.listeners.find(({ zone }) => zone === 'outside')],
    ['recipients', webmail?.builtIn ? webmail : undefined],
    ['recipients', portal],
    ['recipients', publish],
    ['admin-ui', web],
  ] as const;
  for (const [purpose, listener] of service.addresses.length > 0 ? services : []) {
    if (!listener || isLoopback(listener.address)) continue;
    const { address, port } = listener;
    if (isWildcard(address)) add(purpose, peer.address, port);
    else add(purpose, address, port, address);
  }
  return ports;
}

export const isNameError = (code: string | undefined): boolean =>
  code === 'ENOTFOUND' || code === 'EAI_AGAIN';

/** Returns the error code, or null if the connection was made. Sends nothing. */
export async function tryToConnect({
  host,
  port,
}: Pick<GatewayPort, 'host' | 'port'>): Promise<string | null> {
  const socket = connect({ host, port });
  try {
    await once(socket, 'connect', { signal: AbortSignal.timeout(CONNECT_TIMEOUT_MS) });
    return null;
  } catch (error) {
    const { name, code = 'EIO' } = error as NodeJS.ErrnoException;
    return name === 'AbortError' ? 'ETIMEDOUT' : code;
  } finally {
    socket.destroy();
  }
}

/** Returns a server that closes each connection at once, or the error code. */
export async function tryToListen(address: string, port: number): Promise<Server | string> {
  const server = createServer((socket) => socket.destroy());
  try {
    await once(server.listen(port, address), 'listening');
    return server;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code ?? 'EIO';
  }
}
