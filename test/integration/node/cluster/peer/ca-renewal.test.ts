/**
 * Renewing the gateway CA: which certificates are accepted while both CAs are trusted, and after the old one is
 * retired.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { after, before, describe, it } from 'node:test';
import { connect } from 'node:tls';
import pino from 'pino';
import { createPeerClient, type PeerClient, type PeerError } from '#node/cluster/peer/link/peer-client.ts';
import { caServerName } from '#node/cluster/peer/link/peer-identity.ts';
import { jsonReply, type PeerRoute } from '#node/cluster/peer/link/peer-route.ts';
import { type PeerServer, type PeerTls, startPeerServer } from '#node/cluster/peer/link/peer-server.ts';
import { type ScratchCa, scratchCa } from './scratch-ca.ts';

const FIRST = 'gw-1-00000001';
const SECOND = 'gw-2-00000002';
const formerCertificates = new Map<string, string>();
let old: ScratchCa;
let next: ScratchCa;
/** Certificates from both CAs, for the first gateway (the server) and for the second. */
let firstTls: { old: PeerTls; next: PeerTls };
let secondTls: { old: PeerTls; next: PeerTls };
let serverTls: PeerTls;
let server: PeerServer;
const clients: PeerClient[] = [];

const whoAmI: PeerRoute = { method: 'GET', prefix: 'me', handle: async ({ from }) => jsonReply({ from }) };
const openRoute: PeerRoute = { method: 'GET', prefix: 'open', open: true, handle: async () => jsonReply({}) };

function clientWith(tls: () => PeerTls): PeerClient {
  const client = createPeerClient({ tls, resolveAddress: () => `127.0.0.1:${server.port}` });
  clients.push(client);
  return client;
}

const requestStatus = async (client: PeerClient, path = '/me'): Promise<number> =>
  (await client.request(FIRST, { method: 'GET', path, timeoutMs: 20_000 })).status;

const trustBothCas = (tls: PeerTls): PeerTls => ({ ...tls, ca: old.pem + next.pem });

before(async () => {
  old = await scratchCa();
  next = await scratchCa();
  const tls = await old.issueTls(FIRST, ['127.0.0.1']);
  firstTls = { old: tls, next: await next.issueTls(FIRST, ['127.0.0.1'], tls.key) }; // A gateway keeps its key.
  secondTls = { old: await old.issueTls(SECOND), next: await next.issueTls(SECOND) };
  serverTls = firstTls.old;
  server = await startPeerServer({
    address: '127.0.0.1',
    port: 0,
    routes: [whoAmI, openRoute],
    log: pino({ level: 'silent' }),
    tls: () => serverTls,
    formerCertificates: () => formerCertificates,
    isMember: (node) => node === SECOND,
  });
});
after(async () => {
  for (const client of clients) client.close();
  await server.close();
});

describe('a gateway whose CA is renewed', () => {
  it('accepts certificates from both CAs while it trusts both, whichever it presents itself', async () => {
    const early = clientWith(() => secondTls.next);
    await assert.rejects(requestStatus(early), (error: PeerError) => error.code === 'unreachable');
    for (const presented of [firstTls.old, firstTls.next]) {
      serverTls = trustBothCas(presented);
      for (const clientTls of [secondTls.old, secondTls.next])
        assert.equal(await requestStatus(clientWith(() => trustBothCas(clientTls))), 200);
    }
  });

  it('closes connections from the old CA once it is retired, and rejects its certificates', async () => {
    serverTls = trustBothCas(firstTls.next);
    let tls = trustBothCas(secondTls.old);
    const client = clientWith(() => tls);
    assert.equal(await requestStatus(client), 200);
    serverTls = firstTls.next;
    server.closeUntrustedSessions();
    // A request on the closing connection may fail with it; the next one is rejected.
    await requestStatus(client).catch(() => {});
    assert.equal(await requestStatus(client), 401);
    tls = secondTls.next;
    client.reconnect();
    assert.equal(await requestStatus(client), 200);
    server.closeUntrustedSessions();
    assert.equal(await requestStatus(client), 200);
  });

  it('does not resume a TLS session that the old CA authenticated', async () => {
    serverTls = trustBothCas(firstTls.next);
    const dial = (session?: Buffer) => {
      const { cert, key } = secondTls.old;
      const options = {
        cert,
        key,
        rejectUnauthorized: false,
        ALPNProtocols: ['h2'],
        ...(session ? { session } : {}),
      };
      return connect({ host: '127.0.0.1', port: server.port, ...options });
    };
    const first = dial();
    const [session] = (await once(first, 'session')) as [Buffer];
    first.destroy();
    const isSessionResumed = async (): Promise<boolean> => {
      const resumed = dial(session);
      await once(resumed, 'secureConnect');
      const reused = resumed.isSessionReused();
      resumed.destroy();
      return reused;
    };
    assert.equal(await isSessionResumed(), true);
    serverTls = firstTls.next;
    assert.equal(await isSessionResumed(), false);
  });

  it('presents its former certificate to a peer that trusts only the old CA, and lets it use only open routes', async () => {
    serverTls = firstTls.next;
    const createOutdatedClient = () => clientWith(() => secondTls.old);
    await assert.rejects(
      requestStatus(createOutdatedClient(), '/open'),
      (error: PeerError) => error.code === 'unreachable',
    );
    const name = caServerName(new X509Certificate(old.pem));
    formerCertificates.set(name, firstTls.old.cert + old.pem);
    assert.equal(await requestStatus(createOutdatedClient(), '/open'), 200);
    assert.equal(await requestStatus(createOutdatedClient()), 401);
    assert.equal(await requestStatus(clientWith(() => secondTls.next)), 200);
  });
});
