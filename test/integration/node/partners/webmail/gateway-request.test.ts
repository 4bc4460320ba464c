/** A webmail page's request reaches a gateway, and only that page can read the response. */
import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import { z } from 'zod';
import { defineHandler, serveRequests } from '#node/mail/protect/partners/webmail/serve-requests.ts';
import { createRequestRelay } from '#node/partners/webmail/link/request-relay.ts';
import { callGateway, sealJson, UNKNOWN_ACCOUNT } from '#node/partners/webmail/protocol/gateway-request.ts';
import { createProcessLog } from '#node/platform/runtime/log.ts';
import { importBoxPrivateKey, newBoxKey, openWithPrivateKey } from '#node/storage/spool/sealed-box.ts';
import { until } from '#test/support/gateway/until.ts';
import { settingsNamed, testCourier, testServer } from '#test/support/node/partners/webmail/link-stage.ts';

const UPPER_CASE = { name: 'shout', params: z.string().max(20), result: z.string() };
const GATEWAY_NAME = { name: 'who', params: z.string(), result: z.object({ name: z.string() }) };

it('relays requests and responses in encrypted form, and reports a failed or unknown request as null', async (t) => {
  const [server, gateway] = await Promise.all([testServer(), testCourier()]);
  const { privateKey, publicKey } = newBoxKey();
  const keys = { openSealedKey: async ({ box }) => openWithPrivateKey(importBoxPrivateKey(privateKey), box) };
  const stop = serveRequests({ layout: gateway.layout, keys, log: createProcessLog('test') }, [
    defineHandler(UPPER_CASE, async (text) => text.toUpperCase()),
  ]);
  t.after(() => Promise.all([stop(), gateway.remove(), server.remove()]));
  gateway.follow(await server.routeNamed('dmz'));
  const relayed: string[] = [];
  const parent = {
    async relay(params) {
      const response = await server.requests.relay(params);
      relayed.push(params.box, response?.box ?? assert.fail('no gateway responded'));
      return response;
    },
  };
  const call = (request, text) =>
    callGateway(parent, { spoolKey: publicKey.toString('base64url') }, request, text);

  assert.deepEqual(await Promise.all([call(UPPER_CASE, 'password'), call(UPPER_CASE, 'code')]), [
    'PASSWORD',
    'CODE',
  ]);
  assert.equal(await call(UPPER_CASE, 'x'.repeat(21)), null);
  assert.equal(await call({ ...UPPER_CASE, name: 'unknown' }, 'password'), null);
  for (const box of relayed)
    assert.doesNotMatch(Buffer.from(box, 'base64url').toString('latin1'), /password/i);
  assert.deepEqual(gateway.posts(), []);
});

async function serverForGateways(t: TestContext) {
  const server = await testServer();
  const { privateKey, publicKey } = newBoxKey();
  const keys = { openSealedKey: async ({ box }) => openWithPrivateKey(importBoxPrivateKey(privateKey), box) };
  const route = await server.routeNamed('dmz');
  const parent = server.requests;
  /** Returns the gateway that responded. `unknownTo` names those that do not know the account. */
  const call = async (unknownTo = '') =>
    (await callGateway(parent, { spoolKey: publicKey.toString('base64url') }, GATEWAY_NAME, unknownTo))?.name;
  async function connect(name: string, isStandby: boolean) {
    const gateway = await testCourier(undefined, name, isStandby);
    const stop = serveRequests({ layout: gateway.layout, keys, log: createProcessLog('test') }, [
      defineHandler(GATEWAY_NAME, async (unknownTo) => ({
        name,
        ...(unknownTo.includes(name) && UNKNOWN_ACCOUNT),
      })),
    ]);
    t.after(() => Promise.all([stop(), gateway.remove()]));
    gateway.follow(route);
    await until(
      () => gateway.state().servers.length > 0,
      60_000,
      () => `${name} did not connect`,
    );
    return {
      loseMajority: () =>
        gateway.courier.update({ v: 1, servers: [route], settings: settingsNamed(), isStandby: true }),
    };
  }
  t.after(() => server.remove());
  return { connect, call };
}

it('skips a gateway that has lost its majority during a poll', async (t) => {
  const { connect, call } = await serverForGateways(t);
  const first = await connect('cut off', false);
  await connect('healthy', false);
  first.loseMajority();
  assert.equal(await call(), 'healthy');
});

it('gives a request to a gateway without a majority only if no other takes it or knows the account', async (t) => {
  const { connect, call } = await serverForGateways(t);
  await connect('cut off', true);
  assert.equal(await call(), 'cut off');
  await connect('healthy', false);
  assert.equal(await call(), 'healthy');
  assert.equal(await call(), 'healthy');
  assert.equal(await call(), 'healthy');
  assert.equal(await call('healthy'), 'cut off');
});

it('asks every gateway until one knows the account, whether or not they have a majority', async (t) => {
  const { connect, call } = await serverForGateways(t);
  await connect('voter', false);
  assert.equal(await call('voter'), 'voter');
  await connect('second', false);
  await connect('standby', true);
  assert.equal(await call('voter standby'), 'second');
  assert.equal(await call('second standby'), 'voter');
  assert.equal(await call('voter second'), 'standby');
  assert.equal(await call('voter second standby'), 'standby');
});

/** Gateways that poll only when the test says so. */
function slowGateways(t: TestContext) {
  t.mock.timers.enable({ apis: ['setTimeout', 'Date'] });
  const { privateKey, publicKey } = newBoxKey();
  const relay = createRequestRelay(() => true, Date.now);
  for (const gateway of ['voter', 'standby']) relay.recordPoll(gateway);
  return {
    relay,
    call: () => callGateway(relay, { spoolKey: publicKey.toString('base64url') }, GATEWAY_NAME, ''),
    async respond(name: string, flag = {}) {
      const [{ id, box }] = relay.take(name);
      const request = openWithPrivateKey(importBoxPrivateKey(privateKey), Buffer.from(box, 'base64url'));
      relay.respond(id, sealJson(JSON.parse(request.toString()).responseKey, { name, ...flag }));
      await new Promise(setImmediate);
    },
  };
}

it('waits for a busy gateway after the other one has taken the request and does not know the account', async (t) => {
  const { relay, call, respond } = slowGateways(t);
  const result = call();
  await respond('standby', UNKNOWN_ACCOUNT);
  assert.deepEqual(relay.take('standby'), []);
  t.mock.timers.tick(15_000);
  await respond('voter');
  assert.deepEqual(await result, { name: 'voter' });
});

it('reports no response, not an unknown account, while a gateway that may know the account is silent', async (t) => {
  const { relay, call, respond } = slowGateways(t);
  const whileConnected = call();
  await respond('voter', UNKNOWN_ACCOUNT);
  t.mock.timers.tick(60_000);
  assert.equal(await whileConnected, null);
  relay.recordPoll('voter');
  const afterwards = call();
  await respond('voter', UNKNOWN_ACCOUNT);
  assert.deepEqual(await afterwards, { name: 'voter' });
});
