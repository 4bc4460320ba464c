/**
 * Tracks the connections of public listeners, to limit them in total and per network and to close them all. A TLS
 * server does not track connections that are still in the handshake, and would wait for them when it stops.
 */
import type { Server, Socket } from 'node:net';
import { toNetworkKey } from '#node/platform/auth/lockout.ts';

export interface ConnectionLimits {
  /** The maximum number of connections in total. */
  readonly total: number;
  /** Allows for a company behind one address, while stopping any one network from taking every slot. Infinity behind a proxy. */
  readonly perNetwork: number;
}

export class OpenConnections {
  readonly #limits: ConnectionLimits;
  readonly #sockets = new Set<Socket>();
  readonly #countByNetwork = new Map<string, number>();

  constructor(limits: ConnectionLimits) {
    this.#limits = limits;
  }

  /** Returns false, and closes the socket, if there are too many connections. */
  admit(socket: Socket): boolean {
    const network = toNetworkKey(socket.remoteAddress ?? '');
    const count = this.#countByNetwork.get(network) ?? 0;
    if (this.#sockets.size >= this.#limits.total || count >= this.#limits.perNetwork) {
      socket.destroy();
      return false;
    }
    this.#sockets.add(socket);
    this.#countByNetwork.set(network, count + 1);
    socket.once('close', () => {
      this.#sockets.delete(socket);
      const remaining = (this.#countByNetwork.get(network) ?? 1) - 1;
      if (remaining === 0) this.#countByNetwork.delete(network);
      else this.#countByNetwork.set(network, remaining);
    });
    return true;
  }

  /** Applies the limits to a server that has its own connection listener. */
  attachTo(server: Server): void {
    server.prependListener('connection', (socket: Socket) => this.admit(socket));
  }

  closeAll(): void {
    for (const socket of this.#sockets) socket.destroy();
  }
}
