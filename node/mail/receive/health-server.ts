/**
 * The health endpoint for load balancers and keepalived. It runs in the process that accepts mail, so it cannot report
 * success while that process is down or hung.
 */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { OpenConnections } from '#node/pki/tls/connection-limits.ts';
import type { RunningProcess } from '#node/platform/runtime/running-process.ts';
import type { NotReadyReason } from './readiness.ts';

const TIMEOUT_MS = 5000;
const LIMITS = { total: 500, perNetwork: 50 };

export async function startHealthServer(
  { address, port }: { readonly address: string; readonly port: number },
  getNotReadyReason: () => NotReadyReason | null,
): Promise<RunningProcess> {
  const timeouts = { requestTimeout: TIMEOUT_MS, connectionsCheckingInterval: TIMEOUT_MS };
  const server = createServer(timeouts, ({ url = '' }, response) => {
    const reply = (status: number, type: string, body: string): void => {
      response.writeHead(status, { 'content-type': type, 'cache-control': 'no-store', connection: 'close' });
      response.end(`${body}\n`);
    };
    // Any method will do: HAProxy uses OPTIONS by default.
    const [path] = url.split('?');
    if (path === '/healthz') return reply(200, 'text/plain', 'ok');
    if (path !== '/readyz') return reply(404, 'text/plain', 'not found');
    const reason = getNotReadyReason();
    reply(reason ? 503 : 200, 'application/json', JSON.stringify({ ready: reason === null, reason }));
  });
  const connections = new OpenConnections(LIMITS);
  connections.attachTo(server);
  await once(server.listen(port, address), 'listening');
  return {
    async stop() {
      server.close();
      connections.closeAll();
    },
  };
}
