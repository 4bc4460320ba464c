/** The PROXY protocol in front of the HTTP and HTTPS servers, from raw sockets and from HAProxy. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { type AddressInfo, connect, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Duplex, PassThrough } from 'node:stream';
import { text } from 'node:stream/consumers';
import { it, type TestContext } from 'node:test';
import { setTimeout as wait } from 'node:timers/promises';
import { connect as connectTls } from 'node:tls';
import { pino } from 'pino';
import { createPublicApp } from '#node/partners/page-kit/app.ts';
import { startOcspListener } from '#node/pki/revocation/ocsp-listener.ts';
import { freePort } from '#test/support/free-port.ts';
import { runHaproxy } from '#test/support/haproxy.ts';
import { selfSigned } from '#test/support/node/mail/receive/self-signed.ts';
import { PROXY_LOCAL, proxyV1 } from '#test/support/proxy-header.ts';

const BALANCER = '127.0.0.2';
const CLIENT = '127.0.0.3';
const request = (body = ''): string =>
  `POST / HTTP/1.1\r\nHost: a\r\nConnection: close\r\nX-Forwarded-For: 203.0.113.9\r\nContent-Type: text/plain\r\nContent-Length: ${body.length}\r\n\r\n${body}`;
const readBody = async (socket: Socket): Promise<string> =>
  (await text(socket).catch(() => '')).split('\r\n\r\n')[1] ?? 'closed';

/** Responds with the client's address and the length of the body. */
async function startSite(t: TestContext, isTls: boolean) {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-proxy-'));
  const files = isTls ? selfSigned(folder) : null;
  const logged: string[] = [];
  const app = createPublicApp({
    certificate: files && { cert: readFileSync(files.tlsCertificate), key: readFileSync(files.tlsKey) },
    isBehindTls: false,
    proxy: { behindTls: false, trustedProxies: [BALANCER], proxyProtocol: [BALANCER] },
    connections: { total: 100, perNetwork: 100 },
    limits: { bodyLimit: 10_000_000 },
    log: pino({}, { write: (line) => void logged.push(line) }),
  });
  app.post('/', async ({ ip, body }) => `${ip} ${String(body).length}`);
  await app.listen({ host: '127.0.0.1', port: 0 });
  t.after(() => app.close().then(() => rmSync(folder, { recursive: true })));
  const { port } = app.server.address() as AddressInfo;
  const connectFrom = (localAddress: string): Socket =>
    connect({ host: '127.0.0.1', port, localAddress, noDelay: true });
  function exchange(address: string, ...pieces: (string | Buffer)[]): Promise<string> {
    const socket = connectFrom(address);
    socket.write(Buffer.concat(pieces.map((piece) => Buffer.from(piece))));
    return readBody(socket);
  }
  return { port, logged, from: connectFrom, exchange };
}

it('reads a header that is followed by data, or arrives byte by byte', async (t) => {
  const { from: connectFrom, exchange } = await startSite(t, false);
  assert.equal(
    await exchange(BALANCER, proxyV1('2001:db8::7'), request('x'.repeat(3e6))),
    '2001:db8::7 3000000',
  );
  const socket = connectFrom(BALANCER);
  for (const character of proxyV1('198.51.100.4')) await wait(2, socket.write(character));
  socket.write(request('x'));
  assert.equal(await readBody(socket), '198.51.100.4 1');
});

it("accepts a header only from a balancer, and ignores the balancer's X-Forwarded-For", async (t) => {
  const { exchange } = await startSite(t, false);
  assert.equal(await exchange(CLIENT, request('x')), `${CLIENT} 1`);
  assert.match(await exchange(CLIENT, proxyV1('198.51.100.4'), request('x')), /Bad Request/);
  for (const header of [PROXY_LOCAL, 'PROXY UNKNOWN\r\n', proxyV1(BALANCER)])
    assert.equal(await exchange(BALANCER, header, request('x')), `${BALANCER} 1`);
});

it('closes a connection without a header, and logs that once; a TCP check is not logged', async (t) => {
  const { from: connectFrom, exchange, logged } = await startSite(t, false);
  await once(connectFrom(BALANCER).end().resume(), 'close');
  assert.equal(logged.length, 0);
  const results = [
    exchange(BALANCER, request()),
    exchange(BALANCER, request()),
    exchange(BALANCER, 'PROXY TC'),
  ];
  assert.deepEqual(await Promise.all(results), ['closed', 'closed', 'closed']);
  assert.deepEqual(
    logged.map((line) => JSON.parse(line).problem),
    ['no PROXY header'],
  );
});

it('requires the header at the OCSP responder too', async (t) => {
  const settings = { address: '127.0.0.1', port: await freePort(), proxyProtocol: [BALANCER] };
  const listener = await startOcspListener(settings, () => assert.fail(), pino({ level: 'silent' }));
  t.after(listener.close);
  const replyTo = (header: string): Promise<string> => {
    const socket = connect({ host: settings.address, port: settings.port, localAddress: BALANCER });
    socket.write(`${header}PUT / HTTP/1.1\r\nHost: a\r\n\r\n`);
    return text(socket).catch(() => '');
  };
  assert.match(await replyTo(proxyV1(CLIENT)), /^HTTP\/1.1 405 /);
  assert.equal(await replyTo(''), '');
});

it('starts TLS with a ClientHello that is in the same packet as the header', async (t) => {
  const { from: connectFrom } = await startSite(t, true);
  const plain = connectFrom(BALANCER);
  const outgoing = new PassThrough();
  outgoing.once('data', (hello: Buffer) => {
    plain.write(Buffer.concat([Buffer.from(proxyV1('198.51.100.4')), hello]));
    outgoing.pipe(plain);
  });
  const socket = Duplex.from({ readable: plain, writable: outgoing }).on('error', () => {});
  const secure = connectTls({ socket, rejectUnauthorized: false });
  secure.write(request('x'));
  assert.equal(await readBody(secure), '198.51.100.4 1');
});

for (const option of ['send-proxy', 'send-proxy-v2', 'send-proxy-v2 proxy-v2-options crc32c,unique-id'])
  it(`sees HAProxy's client over TLS: ${option}`, async (t) => {
    const { port, logged } = await startSite(t, true);
    const frontPort = await freePort();
    const haproxy = await runHaproxy(`listen site
      bind 127.0.0.1:${frontPort}
      timeout connect 5s
      timeout client 30s
      timeout server 30s
      unique-id-format %ci
      server one 127.0.0.1:${port} source ${BALANCER} ${option}
`);
    t.after(haproxy.stop);
    const plain = connect({ host: '127.0.0.1', port: frontPort, localAddress: CLIENT });
    const secure = connectTls({ socket: plain, rejectUnauthorized: false });
    secure.write(request('x'.repeat(1e6)));
    assert.equal(await readBody(secure), `${CLIENT} 1000000`);
    assert.deepEqual(logged, []);
  });
