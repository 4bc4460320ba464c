/**
 * The connections of listeners for strangers: so many in all, of those so many of one network, and an end to all of them. A
 * server over TLS does not know those that have not shaken hands yet, and would wait for them when it stops.
 */
import type { Server, Socket } from 'node:net';
import { networkOf } from '#node/platform/auth/lockout.ts';

export interface ConnectionLimits {
  readonly most: number;
  /** A company's programs are behind one address; so no single network takes all. Infinity: a proxy stands for many. */
  readonly perNetwork: number;
}

export class OpenConnections {
  readonly #limits: ConnectionLimits;
  readonly #sockets = new Set<Socket>();
  readonly #ofNetwork = new Map<string, number>();

  constructor(limits: ConnectionLimits) {
    this.#limits = limits;
  }

  /** False: there are too many, and it has been ended. */
  admit(socket: Socket): boolean {
    const network = networkOf(socket.remoteAddress ?? '');
    const count = this.#ofNetwork.get(network) ?? 0;
    if (this.#sockets.size >= this.#limits.most || count >= this.#limits.perNetwork) {
      socket.destroy();
      return false;
    }
    this.#sockets.add(socket);
    this.#ofNetwork.set(network, count + 1);
    socket.once('close', () => {
      this.#sockets.delete(socket);
      const left = (this.#ofNetwork.get(network) ?? 1) - 1;
      if (left === 0) this.#ofNetwork.delete(network);
      else this.#ofNetwork.set(network, left);
    });
    return true;
  }

  /** Of a server that has its own listener for connections. */
  admitThoseOf(server: Server): void {
    server.prependListener('connection', (socket: Socket) => this.admit(socket));
  }

  end(): void {
    for (const socket of this.#sockets) socket.destroy();
  }
}
