/** A web server that changes between plain HTTP and HTTPS while it runs. */
import assert from 'node:assert/strict';
import { lookup } from 'node:dns/promises';
import { once } from 'node:events';
import { type AddressInfo, connect, type Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { after, it, type TestContext } from 'node:test';
import { connect as connectTls } from 'node:tls';
import { createSwitchableApp, listen } from '#node/pki/tls/switchable-app.ts';
import { testCa } from '#test/support/node/mail/send/test-ca.ts';

const ca = testCa();
after(() => ca.remove());
const certificate = ca.issue('DNS:web.example');

async function startApp(t: TestContext, host = '127.0.0.1') {
  const app = createSwitchableApp({ forceCloseConnections: true }, {}, null);
  app.get('/', async ({ protocol }) => protocol);
  app.get('/switch', async () => {
    app.server.useCertificate(certificate);
    return 'switched';
  });
  await listen(app, host, 0);
  t.after(() => app.close());
  return { server: app.server, port: (app.server.address() as AddressInfo).port };
}

/** The body of the response; empty if there is none. */
async function get(socket: Socket, path = '/'): Promise<string> {
  socket.write(`GET ${path} HTTP/1.1\r\nHost: web.example\r\nConnection: close\r\n\r\n`);
  const response = await text(socket).catch(() => '');
  return response.startsWith('HTTP/1.1 200') ? (response.split('\r\n\r\n')[1] ?? '') : '';
}

/** The responses to a plain and to an encrypted request. */
const getBoth = async (port: number, host = '127.0.0.1') => ({
  plain: await get(connect({ host, port })),
  encrypted: await get(connectTls({ host, port, servername: 'web.example', ca: ca.pem })),
});
const ONLY_HTTP = { plain: 'http', encrypted: '' };
const ONLY_HTTPS = { plain: '', encrypted: 'https' };

it('speaks only HTTPS while it has a certificate, and only HTTP otherwise', async (t) => {
  const { server, port } = await startApp(t);
  assert.deepEqual(await getBoth(port), ONLY_HTTP);
  server.useCertificate(certificate);
  assert.deepEqual(await getBoth(port), ONLY_HTTPS);
  server.useCertificate(null);
  assert.deepEqual(await getBoth(port), ONLY_HTTP);
});

it('completes the request that turns TLS on, but serves no later one on an unencrypted connection', async (t) => {
  const { server, port } = await startApp(t);
  const early = connect({ host: '127.0.0.1', port });
  await once(server, 'connection');
  assert.equal(await get(connect({ host: '127.0.0.1', port }), '/switch'), 'switched');
  assert.equal(await get(early), '');
});

it('keeps its current protocol if the new certificate is unusable', async (t) => {
  const { server, port } = await startApp(t);
  const damaged = { ...certificate, key: 'not a key' };
  assert.throws(() => server.useCertificate(damaged));
  assert.deepEqual(await getBoth(port), ONLY_HTTP);
  server.useCertificate(certificate);
  assert.throws(() => server.useCertificate(damaged));
  assert.deepEqual(await getBoth(port), ONLY_HTTPS);
});

it('switches to HTTPS on every address of localhost', async (t) => {
  const { server, port } = await startApp(t, 'localhost');
  server.useCertificate(certificate);
  for (const { address } of await lookup('localhost', { all: true }))
    assert.deepEqual(await getBoth(port, address), ONLY_HTTPS, address);
});
