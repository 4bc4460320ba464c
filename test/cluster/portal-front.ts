/**
 * A minimal load balancer for a cluster's portals: gives the browser one address, and forwards each connection to the
 * first gateway that accepts it.
 */
import { connect, createServer, type Server, type Socket } from 'node:net';

export interface PortalFront {
  readonly url: string;
  close(): Promise<void>;
}

export async function portalFront(ports: readonly number[]): Promise<PortalFront> {
  const sockets = new Set<Socket>();
  const keep = (socket: Socket): Socket => {
    sockets.add(socket);
    return socket.on('close', () => sockets.delete(socket)).on('error', () => socket.destroy());
  };
  const forwardToPortal = (browser: Socket, rest: readonly number[]): void => {
    const [port, ...others] = rest;
    if (port === undefined) {
      browser.destroy();
      return;
    }
    const portal = connect(port, '127.0.0.1');
    portal.once('error', () => forwardToPortal(browser, others));
    portal.once('connect', () => {
      portal.removeAllListeners('error');
      keep(portal).pipe(browser).pipe(portal);
      portal.on('close', () => browser.destroy());
      browser.on('close', () => portal.destroy());
    });
  };
  const server: Server = createServer((browser) => forwardToPortal(keep(browser), ports));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as { port: number };
  return {
    url: `http://127.0.0.1:${port}`,
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        for (const socket of sockets) socket.destroy();
      }),
  };
}
