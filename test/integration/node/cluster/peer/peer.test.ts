/** Requests between gateways over real TLS: authentication, and large bodies. */
import assert from 'node:assert/strict';
import { createHash, X509Certificate } from 'node:crypto';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { once } from 'node:events';
import { type AddressInfo, connect as connectPlain, createServer, type Socket } from 'node:net';
import { Readable } from 'node:stream';
import { after, before, describe, it, type TestContext } from 'node:test';
import pino from 'pino';
import { createPeerClient, type PeerClient, type PeerError } from '#node/cluster/peer/link/peer-client.ts';
import { jsonReply, type PeerRoute, readWholeBody } from '#node/cluster/peer/link/peer-route.ts';
import { type PeerServer, type PeerTls, startPeerServer } from '#node/cluster/peer/link/peer-server.ts';
import { type ScratchCa, scratchCa } from './scratch-ca.ts';

const SERVER_NODE = 'gw-1-00000001';
const CLIENT_NODE = 'gw-2-00000002';
const BODY_BYTES_MAX = 1024;
const members = new Set([CLIENT_NODE]);
let ca: ScratchCa;
let server: PeerServer;
let serverTls: PeerTls;
const formerCertificates = new Map<string, string>();
const clients: PeerClient[] = [];

const echoRoute: PeerRoute = {
  method: 'PUT',
  prefix: 'echo',
  async handle({ from, path, query, body }) {
    const sha256 = createHash('sha256');
    for await (const piece of body) sha256.update(piece as Buffer);
    return jsonReply({ from, path, at: query.get('at'), sha256: sha256.digest('hex') });
  },
};
const joinRoute: PeerRoute = {
  method: 'POST',
  prefix: 'join',
  open: true,
  async handle({ from, body }) {
    const bytes = await readWholeBody(body, BODY_BYTES_MAX);
    return bytes ? jsonReply({ from, sizeBytes: bytes.length }) : jsonReply({}, 413);
  },
};
const brokenRoute: PeerRoute = {
  method: 'GET',
  prefix: 'broken',
  async handle() {
    throw new Error('the secret is 42');
  },
};
const endlessRoute: PeerRoute = { method: 'GET', prefix: 'endless', handle: () => new Promise(() => {}) };

function createClient(
  tls: PeerTls,
  node = SERVER_NODE,
): (options: object) => ReturnType<PeerClient['request']> {
  const client = createPeerClient({ tls: () => tls, resolveAddress: () => `127.0.0.1:${server.port}` });
  clients.push(client);
  return (options) => client.request(node, { method: 'PUT', path: '/echo', timeoutMs: 20_000, ...options });
}

before(async () => {
  ca = await scratchCa();
  serverTls = await ca.issueTls(SERVER_NODE, ['127.0.0.1', '::1', 'gw.example.org']);
  server = await startPeerServer({
    address: '127.0.0.1',
    port: 0,
    tls: () => serverTls,
    formerCertificates: () => formerCertificates,
    routes: [echoRoute, joinRoute, brokenRoute, endlessRoute],
    isMember: (node) => members.has(node),
    log: pino({ level: 'silent' }),
  });
});
after(async () => {
  for (const client of clients) client.close();
  await server.close();
});

describe('a request between gateways', () => {
  it('is accepted from a member, with its path, query and body', async () => {
    const body = Buffer.from('hello');
    const response = await createClient(await ca.issueTls(CLIENT_NODE))({
      path: '/echo/a%2Fb/c?at=7',
      body,
    });
    const sha256 = createHash('sha256').update(body).digest('hex');
    assert.equal(response.status, 200);
    assert.equal(response.headers['content-type'], 'application/json');
    assert.deepEqual(JSON.parse(response.body.toString()), {
      from: CLIENT_NODE,
      path: ['a/b', 'c'],
      at: '7',
      sha256,
    });
  });

  it('is rejected from a non-member, without a certificate, or with one from another CA', async () => {
    const stranger = await ca.issueTls('gw-9-00000009');
    assert.equal((await createClient(stranger)({})).status, 401);
    const foreign = await (await scratchCa()).issueTls(CLIENT_NODE);
    assert.equal((await createClient({ ...foreign, ca: ca.pem })({})).status, 401);
    const withoutCertificate = { cert: undefined, key: undefined, ca: ca.pem } as unknown as PeerTls;
    assert.equal((await createClient(withoutCertificate)({})).status, 401);
  });

  it('is rejected as soon as the member is removed', async () => {
    const call = createClient(await ca.issueTls(CLIENT_NODE));
    assert.equal((await call({})).status, 200);
    members.delete(CLIENT_NODE);
    assert.equal((await call({})).status, 401);
    members.add(CLIENT_NODE);
  });

  it('reaches only the join route without a certificate, and only with a short body', async () => {
    const withoutCertificate = { cert: undefined, key: undefined, ca: ca.pem } as unknown as PeerTls;
    const call = createClient(withoutCertificate);
    const joined = await call({ method: 'POST', path: '/join', body: Buffer.from('abc') });
    assert.deepEqual(JSON.parse(joined.body.toString()), { from: '', sizeBytes: 3 });
    const long = await call({ method: 'POST', path: '/join', body: Buffer.alloc(BODY_BYTES_MAX + 1) });
    assert.equal(long.status, 413);
  });

  it('fails if the server is not the intended gateway, or its CA is not trusted', async () => {
    const tls = await ca.issueTls(CLIENT_NODE);
    await assert.rejects(
      createClient(tls, 'gw-3-00000003')({}),
      (error: PeerError) => error.code === 'unreachable',
    );
    const foreign = { ...tls, ca: (await scratchCa()).pem };
    await assert.rejects(createClient(foreign)({}), (error: PeerError) => error.code === 'unreachable');
  });

  it('gets an empty 500 for an internal error and 404 for an unknown path, and leaves the connection usable after a timeout', async () => {
    const call = createClient(await ca.issueTls(CLIENT_NODE));
    const fault = await call({ method: 'GET', path: '/broken' });
    assert.equal(fault.status, 500);
    assert.equal(fault.body.toString(), '');
    assert.equal((await call({ method: 'GET', path: '/nowhere' })).status, 404);
    await assert.rejects(
      call({ method: 'GET', path: '/endless', timeoutMs: 100 }),
      (error: PeerError) => error.code === 'timeout',
    );
    assert.equal((await call({})).status, 200);
  });

  it('carries eight large bodies at once', async () => {
    const call = createClient(await ca.issueTls(CLIENT_NODE));
    const piece = Buffer.alloc(1024 * 1024, 7);
    const pieceCount = 20;
    const expectedHash = createHash('sha256');
    for (let i = 0; i < pieceCount; i++) expectedHash.update(piece);
    const sha256 = expectedHash.digest('hex');
    const stream = (): Readable =>
      Readable.from(
        (function* () {
          for (let i = 0; i < pieceCount; i++) yield piece;
        })(),
        { objectMode: false },
      );
    const responses = await Promise.all(Array.from({ length: 8 }, () => call({ body: stream() })));
    for (const response of responses) assert.equal(JSON.parse(response.body.toString()).sha256, sha256);
  });

  it('is not answered without TLS', async () => {
    const socket = connectPlain(server.port, '127.0.0.1');
    socket.write('GET / HTTP/1.1\r\nHost: x\r\n\r\n');
    const received: Buffer[] = [];
    socket.on('data', (piece) => received.push(piece));
    socket.on('error', () => {});
    await new Promise((resolve) => socket.once('close', resolve));
    assert.doesNotMatch(Buffer.concat(received).toString('latin1'), /HTTP/);
  });
});

describe('closing while the network link is cut', () => {
  /** Far below the timeouts of handshakes and requests. */
  const PROMPTLY = { timeout: 5000 };

  /** A server, and a client whose connections to it go silent at `cut`, like a pulled cable. */
  async function createLink(t: TestContext) {
    const target = await startPeerServer({
      address: '127.0.0.1',
      port: 0,
      tls: () => serverTls,
      formerCertificates: () => formerCertificates,
      routes: [echoRoute],
      isMember: () => true,
      log: pino({ level: 'silent' }),
    });
    const sockets: Socket[] = [];
    let isCut = false;
    const wire = createServer({ allowHalfOpen: true }, (clientSide) => {
      const serverSide = connectPlain({ port: target.port, host: '127.0.0.1', allowHalfOpen: true });
      for (const socket of [clientSide, serverSide]) sockets.push(socket.on('error', () => {}));
      if (!isCut) clientSide.pipe(serverSide).pipe(clientSide);
    });
    await once(wire.listen(0, '127.0.0.1'), 'listening');
    const tls = await ca.issueTls(CLIENT_NODE);
    const address = `127.0.0.1:${(wire.address() as AddressInfo).port}`;
    const client = createPeerClient({ tls: () => tls, resolveAddress: () => address });
    t.after(() => {
      client.close();
      for (const socket of sockets) socket.destroy();
      wire.close();
      return target.close();
    });
    return {
      target,
      client,
      request: () => client.request(SERVER_NODE, { method: 'PUT', path: '/echo', timeoutMs: 20_000 }),
      cut() {
        isCut = true;
        for (const socket of sockets) socket.unpipe().pause();
      },
    };
  }

  it('fails the requests in progress, also on a replaced connection, and later ones', PROMPTLY, async (t) => {
    const { client, request, cut } = await createLink(t);
    await request();
    cut();
    const requests = [request()];
    client.reconnect();
    requests.push(request());
    client.close();
    requests.push(request());
    await Promise.all(requests.map((request) => assert.rejects(request, { code: 'unreachable' })));
  });

  it('does not wait for clients, whether connected or in the handshake', PROMPTLY, async (t) => {
    const { target, client, request, cut } = await createLink(t);
    await request();
    cut();
    client.reconnect();
    const accepted = Promise.withResolvers<void>();
    const onSocket = (message: unknown) =>
      (message as { socket: Socket }).socket.localPort === target.port && accepted.resolve();
    subscribe('net.server.socket', onSocket);
    t.after(() => unsubscribe('net.server.socket', onSocket));
    request().catch(() => {});
    await accepted.promise;
    await target.close();
  });
});

describe('the certificate of a gateway', () => {
  it('names the node by a URI, and hosts by name and address, but has no common name', () => {
    const certificate = new X509Certificate(serverTls.cert);
    assert.doesNotMatch(certificate.subject, /CN=/);
    assert.equal(certificate.checkHost('gw.example.org'), 'gw.example.org');
    assert.equal(certificate.checkIP('127.0.0.1'), '127.0.0.1');
    assert.equal(certificate.checkIP('::1'), '::1');
    assert.match(certificate.subjectAltName ?? '', /URI:urn:sealgate:node:gw-1-00000001/);
  });
});
