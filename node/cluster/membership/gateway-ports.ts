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
  const { cluster, webmail, service } = settings;
  const { peer, etcd } = cluster;
  const [host, peerPort] = splitAddress(ownAddresses(settings).peerAddress);
  const ports: LocalPort[] = [
    { purpose: 'peer', host, port: Number(peerPort), address: peer.address, localPort: peer.port },
  ];
  if (!cluster.external)
    for (const port of [etcd.clientPort, etcd.peerPort])
      ports.push(toLocalPort('etcd', etcd.advertiseHost ?? etcd.address, etcd.address, port));
  if (webmail?.builtIn) ports.push(toLocalPort('webmail-link', host, peer.address, webmail.linkPort));
  // A drill connects to the virtual IP addresses, and so to the gateway that holds them.
  if (service.addresses.length > 0) ports.push(...listDrillPorts(settings, host));
  return ports;
}

function listDrillPorts(
  { cluster, receive, webmail, portal, publish, web }: Settings,
  peerHost: string,
): LocalPort[] {
  const services = [
    ['smtp', receive.listeners.find(({ zone }) => zone === 'outside')],
    ['recipients', webmail?.builtIn ? webmail : undefined],
    ['recipients', portal],
    ['recipients', publish],
    ['admin-ui', web],
  ] as const;
  return services.flatMap(([purpose, listener]) => {
    if (!listener || isLoopback(listener.address)) return [];
    const { address, port } = listener;
    return isWildcard(address)
      ? toLocalPort(purpose, peerHost, cluster.peer.address, port)
      : toLocalPort(purpose, address, address, port);
  });
}

/** Other gateways connect to `host`, and this one listens on `address`. */
function toLocalPort(
  purpose: GatewayPort['purpose'],
  host: string,
  address: string,
  port: number,
): LocalPort {
  return { purpose, host, port, address, localPort: port };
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
