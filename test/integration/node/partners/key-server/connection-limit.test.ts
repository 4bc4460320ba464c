/** One network cannot use up all connections of the key server. Uses real loopback connections, with and without TLS. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import http from 'node:http';
import https from 'node:https';
import { connect, type Socket } from 'node:net';
import { it } from 'node:test';
import type { PublicKeysPort } from '#node/partners/key-server/lookup/port.ts';
import { runningKeyServer } from '#test/support/node/partners/key-server/running-key-server.ts';

const CONNECTIONS_PER_NETWORK = 50;
const NO_KEYS = { listCas: async () => null } as unknown as PublicKeysPort;

const request = 'req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=localhost -keyout - -out -';
const pem = execFileSync('openssl', request.split(' '), { stdio: 'pipe' });

for (const certificate of [null, { cert: pem, key: pem }]) {
  it(`allows ${CONNECTIONS_PER_NETWORK} connections from one network, ${certificate ? 'with' : 'without'} TLS`, async (t) => {
    const server = await runningKeyServer(NO_KEYS, { certificate });
    t.after(() => server.stop());
    const port = Number(new URL(server.url).port);
    const sockets: Socket[] = [];
    const openConnection = async (): Promise<Socket> => {
      const socket = connect(port, '127.0.0.1');
      sockets.push(socket);
      socket.on('error', () => {});
      await once(socket, 'connect');
      return socket;
    };
    t.after(() => sockets.forEach((socket) => void socket.destroy()));
    for (let i = 0; i < CONNECTIONS_PER_NETWORK; i++) await openConnection();
    const surplus = await openConnection();
    if (!surplus.closed) await once(surplus, 'close');
    assert.equal(sockets.filter((socket) => socket.closed).length, 1);

    // Closing one frees a slot.
    const [first] = sockets as [Socket];
    first.destroy();
    const isServed = (): Promise<boolean> =>
      new Promise((resolve) => {
        const options = { ca: pem, agent: false };
        const outgoing = (certificate ? https : http).get(
          `http${certificate ? 's' : ''}://localhost:${port}/healthz`,
          options,
        );
        outgoing
          .on('response', ({ statusCode }) => resolve(statusCode === 200))
          .on('error', () => resolve(false));
      });
    while (!(await isServed()));
  });
}
