/** Starts the LDAP listeners: one with StartTLS and one with implicit TLS. */

import { type AddressInfo, createServer, type Server } from 'node:net';
import { OpenConnections } from '#node/pki/tls/connection-limits.ts';
import { requireProxyProtocol } from '#node/platform/proxy-protocol/listener.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { type ConnectionDeps, serveConnection } from './connection.ts';

const CONNECTION_LIMITS = { total: 500, perNetwork: 50 };

export interface LdapListenOptions {
  readonly address: string;
  readonly port: number | undefined;
  readonly tlsPort: number | undefined;
  readonly proxyProtocol?: readonly string[] | undefined;
}

export interface RunningLdap {
  /** The ports actually bound, or null. */
  readonly port: number | null;
  readonly tlsPort: number | null;
  stop(): Promise<void>;
}

export async function startLdap(
  options: LdapListenOptions,
  deps: ConnectionDeps,
  log: Log,
): Promise<RunningLdap> {
  const connections = new OpenConnections(CONNECTION_LIMITS);

  async function listen(port: number | undefined, { isTls }: { isTls: boolean }): Promise<Server | null> {
    if (port === undefined) return null;
    const server = createServer((socket) => {
      if (!connections.admit(socket)) return;
      serveConnection(socket, deps, isTls).catch((error: Error) => {
        log.error({ fault: error.name, at: error.stack?.split('\n')[1]?.trim() }, 'LDAP connection failed');
        socket.destroy();
      });
    });
    requireProxyProtocol(server, options.proxyProtocol, log);
    await new Promise<void>((resolve, reject) => {
      server.once('error', reject);
      server.listen(port, options.address, resolve);
    });
    return server;
  }

  const plain = await listen(options.port, { isTls: false });
  const encrypted = await listen(options.tlsPort, { isTls: true });
  const boundPort = (server: Server | null): number | null =>
    (server?.address() as AddressInfo | null)?.port ?? null;
  return {
    port: boundPort(plain),
    tlsPort: boundPort(encrypted),
    async stop() {
      const closed = [plain, encrypted].map(
        (server) => new Promise((resolve) => server?.close(resolve) ?? resolve(null)),
      );
      connections.closeAll();
      await Promise.all(closed);
    },
  };
}
