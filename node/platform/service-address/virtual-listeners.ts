/**
 * Extends each listener that is bound to one of the machine's own addresses to the virtual addresses in its subnet.
 *
 * An address can be bound only while the machine has it, so the attempt is repeated. A bound socket outlives the address,
 * and works again when it returns.
 */

import { subscribe } from 'node:diagnostics_channel';
import { createServer, type Server } from 'node:net';
import { isWildcard } from '#node/platform/config/wildcard-address.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { isSameHost, localAddresses, stripCidrPrefix } from './local-addresses.ts';
import { addressesServedBy, type VirtualListeners } from './service-listeners.ts';

const RETRY_MS = 250;

/** Applies to the servers that this process starts from now on. */
export function extendListeners({ addresses, listeners }: VirtualListeners, log: Log): void {
  subscribe('tracing:net.server.listen:asyncEnd', (message) => {
    const { server } = message as { server: Server };
    const bound = server.address();
    if (typeof bound === 'string' || bound === null || isWildcard(bound.address)) return;
    const listener = listeners.find(
      ({ address, port }) => port === bound.port && isSameHost(address, bound.address),
    );
    if (!listener) return;
    for (const cidr of addresses) {
      const isServed = (): boolean =>
        addressesServedBy(listener, listeners, [cidr], localAddresses()).length > 0;
      forward({ host: stripCidrPrefix(cidr), port: listener.port }, server, isServed, log);
    }
  });
}

function forward(
  endpoint: { host: string; port: number },
  target: Server,
  isServed: () => boolean,
  log: Log,
): void {
  const extraServer = createServer(
    { allowHalfOpen: Reflect.get(target, 'allowHalfOpen'), noDelay: true },
    (socket) => (target.listening ? target.emit('connection', socket) : socket.destroy()),
  ).unref();
  extraServer.maxConnections = target.maxConnections;
  let lastCode: string | undefined;
  extraServer.on('error', ({ code }: NodeJS.ErrnoException) => {
    if (code !== 'EADDRNOTAVAIL' && code !== lastCode)
      log.error({ ...endpoint, code }, 'cannot listen on the service address');
    lastCode = code;
  });
  const timer = setInterval(() => {
    if (!target.listening) {
      clearInterval(timer);
      extraServer.close();
    } else if (!extraServer.listening && isServed()) extraServer.listen(endpoint);
  }, RETRY_MS).unref();
}
