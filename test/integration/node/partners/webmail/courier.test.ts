/**
 * What external users write reaches the gateway exactly once, whichever side crashes. Failing servers are reported and
 * block nobody.
 */
import assert from 'node:assert/strict';
import { createServer, type Server } from 'node:net';
import { afterEach, beforeEach, describe, it } from 'node:test';
import { createTlsIdentity } from '#node/pki/tls/tls-identity.ts';
import { freePort } from '#test/support/free-port.ts';
import { until } from '#test/support/gateway/until.ts';
import {
  settingsNamed,
  type TestCourier,
  type TestServer,
  testCourier,
  testServer,
} from '#test/support/node/partners/webmail/link-stage.ts';

const TIMEOUT_MS = 60_000;
let server: TestServer;
let gateway: TestCourier;

beforeEach(async () => {
  [server, gateway] = await Promise.all([testServer(), testCourier()]);
});
afterEach(() => Promise.all([gateway.remove(), server.remove()]));

const waitUntil = (condition: () => boolean | Promise<boolean>): Promise<void> =>
  until(condition, TIMEOUT_MS, () => JSON.stringify([gateway.state(), gateway.posts(), server.posts.list()]));
const getProblem = (name: string) =>
  gateway.state().servers.find((entry) => entry.name === name)?.problem ?? null;

describe('the courier', () => {
  it('pairs, sends the settings, and fetches a post, which counts as sent once the pipeline has it', async () => {
    gateway.follow(await server.routeNamed('dmz'));
    await waitUntil(() => server.settings() !== null);
    assert.deepEqual(server.settings(), settingsNamed());
    server.write('a.1', 'a reply');
    const isCollected = server.posts.waitUntilCollected('a.1');
    await waitUntil(() => gateway.posts().includes('a.1.sgf'));
    assert.equal(await isCollected, false, 'a copy on the same machine does not count');
    assert.equal(server.posts.list().length, 1);
    gateway.mark('a.1', 'taken');
    await waitUntil(() => server.posts.list().length === 0 && gateway.posts().length === 0);
    assert.equal(await server.posts.waitUntilCollected('a.1'), true);
  });

  it('fetches a post once if the courier and the server crash at any step', async () => {
    gateway.follow(await server.routeNamed('dmz'));
    for (let step = 0; step < 4; step++) {
      const name = `a.${step}`;
      const hasCopies = (count: number) => () =>
        gateway.posts().filter((file) => file.startsWith(`${name}.sgf`) && !file.endsWith('.tmp')).length ===
        count;
      if (step === 0) await server.stop();
      if (step === 0) server = await server.restart();
      server.write(name, 'a reply');
      if (step === 1) gateway = await gateway.restart();
      await waitUntil(hasCopies(1));
      if (step === 2) server = await server.restart();
      gateway.mark(name, 'taken');
      if (step === 3) gateway = await gateway.restart();
      await waitUntil(() => server.posts.list().length === 0);
      await waitUntil(hasCopies(0));
    }
  });

  it('keeps an unacceptable post on the gateway, reports it, and continues with the others', async () => {
    gateway.follow(await server.routeNamed('dmz'));
    server.write('a.bad', 'nonsense');
    await waitUntil(() => gateway.posts().includes('a.bad.sgf'));
    gateway.mark('a.bad', 'refused');
    server.write('a.good', 'a reply');
    await waitUntil(() => gateway.posts().includes('a.good.sgf') && server.posts.list().length === 1);
    server.write('a.next', 'a reply');
    await waitUntil(() => gateway.state().refusedPosts === 1);
    assert.ok(gateway.posts().includes('a.bad.sgf.refused'));
  });

  it('does not fetch a post that the courier of another gateway has fetched', async () => {
    const identity = await createTlsIdentity('both', Date.now());
    const route = await server.routeNamed('dmz', identity);
    const other = await testCourier(undefined, 'two');
    try {
      gateway.follow(route);
      await waitUntil(() => server.settings() !== null);
      other.follow(route);
      await waitUntil(() => other.state().servers[0]?.problem === null);
      for (let i = 0; i < 10; i++) server.write(`a.${i}`, 'a reply');
      await waitUntil(() => gateway.posts().length + other.posts().length >= 10);
      for (const name of other.posts()) assert.ok(!gateway.posts().includes(name), name);
      assert.equal(gateway.posts().length + other.posts().length, 10);
    } finally {
      await other.remove();
    }
  });

  it('gives back a post for an unknown mailbox, but only if another gateway can fetch it', async () => {
    const route = await server.routeNamed('dmz', await createTlsIdentity('both', Date.now()));
    gateway.follow(route);
    server.write('a.1', 'a reply');
    await waitUntil(() => gateway.posts().includes('a.1.sgf'));
    gateway.mark('a.1', 'unknown');
    await waitUntil(() => gateway.posts().includes('a.1.sgf'));
    const other = await testCourier(undefined, 'two');
    try {
      other.follow(route);
      await waitUntil(() => other.state().servers[0]?.problem === null);
      assert.deepEqual(other.posts(), []);
      gateway.mark('a.1', 'unknown');
      await waitUntil(() => other.posts().includes('a.1.sgf') && gateway.posts().length === 0);
      other.mark('a.1', 'taken');
      await waitUntil(() => server.posts.list().length === 0);
      assert.deepEqual(gateway.posts(), []);
    } finally {
      await other.remove();
    }
  });
});

describe('a failing webmail server', () => {
  let silentServer: Server;
  let silentPort: number;
  beforeEach(async () => {
    silentPort = await freePort();
    silentServer = createServer(() => {});
    await new Promise<void>((resolve) => silentServer.listen(silentPort, '127.0.0.1', resolve));
  });
  afterEach(() => void silentServer.close());

  it('blocks no other server, whether it is silent or an impostor', async () => {
    const route = await server.routeNamed('healthy');
    const impostor = { ...route, name: 'stranger', fingerprint: '0'.repeat(64) };
    gateway.follow(route, { ...route, name: 'silent', port: silentPort }, impostor);
    server.write('a.1', 'a reply');
    await waitUntil(() => gateway.posts().length === 1);
    await waitUntil(() => getProblem('stranger')?.kind === 'another');
    await waitUntil(() => getProblem('silent')?.kind === 'away');
    assert.equal(getProblem('healthy'), null);
  });

  it('is reported while it does not recognise the gateway, and no longer once it does', async () => {
    const route = await server.routeNamed('dmz');
    gateway.follow({ ...route, secret: 'x'.repeat(43) });
    await waitUntil(() => getProblem('dmz')?.kind === 'unknown');
    gateway.follow(route);
    await waitUntil(() => getProblem('dmz') === null && gateway.reconnected.includes('dmz'));
    const { seenAtMs, counts } = gateway.state().servers[0] ?? assert.fail();
    assert.ok(seenAtMs !== null && counts?.mailboxes === 0);
  });
});
