/** The server that answers ACME HTTP challenges, on its own port or through a listener of the gateway. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { it, type TestContext } from 'node:test';
import { pino } from 'pino';
import { createChallengeServer } from '#node/admin/features/system/server-certificates/challenge-server.ts';
import { startPublicServer } from '#node/admin/server/publications.ts';
import { createPeerRequestDispatcher } from '#node/cluster/requests/gateway-requests.ts';
import { createPublicKeysBackend } from '#node/partners/key-server/backend/public-keys.ts';
import { servePublicKeys } from '#node/partners/key-server/backend/server.ts';
import { start as startPublish } from '#node/partners/key-server/start.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { settingsSchema } from '#node/platform/config/settings.ts';
import type { ProcessContext } from '#node/platform/runtime/running-process.ts';
import { ReadModels } from '#projections/read-models.ts';
import { freePort } from '#test/support/free-port.ts';

const log = pino({ level: 'silent' });
const address = '127.0.0.1';

/** A gateway's challenge server, with the plain HTTP listeners that `written` configures. */
async function gatewayWith(t: TestContext, written: object) {
  const settings = settingsSchema.parse(written);
  const folder = mkdtempSync(join(tmpdir(), 'acme-'));
  const layout = dataLayout(folder);
  mkdirSync(dirname(layout.publishSocket), { recursive: true });
  const challenges = createChallengeServer({
    settings,
    gateways: { queryAll: async () => [] },
    peerProxy: { adminRequest: () => assert.fail('there is no other gateway') },
  });
  const { keyAuthorization } = challenges;
  const backend = await servePublicKeys(
    layout,
    { ...createPublicKeysBackend(new ReadModels(), Date.now), keyAuthorization },
    log,
  );
  const crl = await startPublicServer({ settings, log }, () => null, challenges);
  const publish = settings.publish && (await startPublish({ settings, layout, log } as ProcessContext));
  t.after(async () => {
    await Promise.all([challenges.stop(), crl?.stop(), publish?.stop()]);
    await backend.close();
    rmSync(folder, { recursive: true });
  });
  return challenges;
}

async function fetchChallenge(port: number, token: string): Promise<string | number> {
  const response = await fetch(`http://${address}:${port}/.well-known/acme-challenge/${token}`);
  const text = await response.text();
  return response.ok ? text : response.status;
}

const LISTENERS = {
  'publish.httpPort': async (httpPort: number) => ({
    publish: { address, port: await freePort(), httpPort },
  }),
  'web.crl': async (port: number) => ({ web: { crl: { address, port } } }),
};

for (const [name, settingsFor] of Object.entries(LISTENERS)) {
  it(`answers through ${name} if that holds the port, for its own orders and those of other gateways`, async (t) => {
    const port = await freePort();
    const challenges = await gatewayWith(t, await settingsFor(port));
    const order = await challenges.open({ challengePort: port, challengeAddress: null });
    await order.add('own-1.print');
    const request = { ask: 'acme-challenges', id: 'a', port, address: null, answers: ['other_2.print'] };
    assert.deepEqual(await createPeerRequestDispatcher([challenges.peerHandler])(request), { problem: '' });
    async function assertOtherTokensUnchanged(): Promise<void> {
      assert.equal(await fetchChallenge(port, 'other_2'), 'other_2.print');
      for (const token of ['own', 'own-1.print', ''])
        assert.equal(await fetchChallenge(port, token), 404, token);
    }
    assert.equal(await fetchChallenge(port, 'own-1'), 'own-1.print');
    await assertOtherTokensUnchanged();
    await order.close();
    assert.equal(await fetchChallenge(port, 'own-1'), 404);
    await assertOtherTokensUnchanged();
  });
}

it('opens a port that no listener of ours holds, and reports one that another program holds', async (t) => {
  const port = await freePort();
  const crlPort = await freePort();
  const challenges = await gatewayWith(t, await LISTENERS['web.crl'](crlPort));
  const orderConfig = { challengePort: port, challengeAddress: address };
  const order = await challenges.open(orderConfig);
  await order.add('token.print');
  assert.equal(await fetchChallenge(port, 'token'), 'token.print');
  assert.equal(await fetchChallenge(crlPort, 'token'), 'token.print');
  await order.close();
  const other = createServer().listen(port, address);
  t.after(() => other.close());
  await once(other, 'listening');
  await assert.rejects(challenges.open(orderConfig), /EADDRINUSE/);
});
