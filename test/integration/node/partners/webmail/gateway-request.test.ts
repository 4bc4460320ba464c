/** A webmail page's request reaches a gateway, and only that page can read the response. */
import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import { z } from 'zod';
import { defineHandler, serveRequests } from '#node/mail/protect/webmail/serve-requests.ts';
import { callGateway, UNKNOWN_ACCOUNT } from '#node/partners/webmail/protocol/gateway-request.ts';
import { createProcessLog } from '#node/platform/runtime/log.ts';
import { importBoxPrivateKey, newBoxKey, openWithPrivateKey } from '#node/storage/spool/sealed-box.ts';
import { until } from '#test/support/gateway/until.ts';
import { settingsNamed, testCourier, testServer } from '#test/support/node/partners/webmail/link-stage.ts';

const SHOUT = { name: 'shout', params: z.string().max(20), result: z.string() };
const WHO = { name: 'who', params: z.string(), result: z.object({ name: z.string() }) };

it('relays requests and responses in encrypted form, and reports a failed or unknown request as null', async (t) => {
  const [server, gateway] = await Promise.all([testServer(), testCourier()]);
  const { privateKey, publicKey } = newBoxKey();
  const keys = { openSealedKey: async ({ box }) => openWithPrivateKey(importBoxPrivateKey(privateKey), box) };
  const stop = serveRequests({ layout: gateway.layout, keys, log: createProcessLog('test') }, [
    defineHandler(SHOUT, async (text) => text.toUpperCase()),
  ]);
  t.after(() => Promise.all([stop(), gateway.remove(), server.remove()]));
  gateway.follow(await server.wayAs('dmz'));
  const relayed: string[] = [];
  const parent = {
    async relay(params) {
      const response = await server.requests.relay(params);
      relayed.push(params.box, response ?? assert.fail('no gateway responded'));
      return response;
    },
  };
  const call = (request, text) =>
    callGateway(parent, { spoolKey: publicKey.toString('base64url') }, request, text);

  assert.deepEqual(await Promise.all([call(SHOUT, 'password'), call(SHOUT, 'code')]), ['PASSWORD', 'CODE']);
  assert.equal(await call(SHOUT, 'x'.repeat(21)), null);
  assert.equal(await call({ ...SHOUT, name: 'unknown' }, 'password'), null);
  for (const box of relayed)
    assert.doesNotMatch(Buffer.from(box, 'base64url').toString('latin1'), /password/i);
  assert.deepEqual(gateway.posts(), []);
});

async function serverForGateways(t: TestContext) {
  const server = await testServer();
  const { privateKey, publicKey } = newBoxKey();
  const keys = { openSealedKey: async ({ box }) => openWithPrivateKey(importBoxPrivateKey(privateKey), box) };
  const route = await server.wayAs('dmz');
  const parent = server.requests;
  const call = async (unknownTo = '') =>
    (await callGateway(parent, { spoolKey: publicKey.toString('base64url') }, WHO, unknownTo))?.name;
  async function connect(name: string, isStandby: boolean) {
    const gateway = await testCourier(undefined, name, isStandby);
    const stop = serveRequests({ layout: gateway.layout, keys, log: createProcessLog('test') }, [
      defineHandler(WHO, async (unknownTo) => ({ name, ...(unknownTo === name && UNKNOWN_ACCOUNT) })),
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

it('passes over a gateway that has lost its majority during a poll', async (t) => {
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
  assert.deepEqual([await call(), await call(), await call()], ['healthy', 'healthy', 'healthy']);
  assert.equal(await call('healthy'), 'cut off');
});
