/** A gateway sends a webmail server only what that server's release can parse. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { WEBMAIL_FEATURES } from '#node/partners/webmail/protocol/poll.ts';
import { until } from '#test/support/gateway/until.ts';
import { settingsNamed, testCourier, testServer } from '#test/support/node/partners/webmail/link-stage.ts';

const TIMEOUT_MS = 60_000;

it('withholds newer settings until the server is upgraded, and reports that', async (t) => {
  let [server, gateway] = await Promise.all([testServer(), testCourier()]);
  t.after(() => Promise.all([gateway.remove(), server.remove()]));
  // The server runs in this process, so it can be made to report no features, as the first releases do.
  Object.defineProperty(WEBMAIL_FEATURES, Symbol.iterator, { value: () => [].values(), configurable: true });
  const footers = { en: '', de: '', nl: '', fr: '' };
  const sites = [{ organisation: 'Kern', colour: '#123456', logo: null, domains: ['kern.example'], footers }];
  const settings = { ...settingsNamed(), sites };
  const hosts = [{ host: 'secure.kern.example', pem: null }];
  gateway.courier.update({
    v: 1,
    servers: [await server.routeNamed('dmz')],
    settings,
    hosts,
    needsUpgrade: true,
  });
  const serverState = () => gateway.state().servers[0];
  const waitUntil = (condition: () => boolean) =>
    until(condition, TIMEOUT_MS, () => JSON.stringify(serverState()));

  await waitUntil(() => serverState()?.isOutdated === true);
  assert.deepEqual(server.settings(), settingsNamed());
  assert.deepEqual(server.hosts.current(), []);

  Reflect.deleteProperty(WEBMAIL_FEATURES, Symbol.iterator);
  server = await server.restart();
  await waitUntil(() => serverState()?.problem === null && serverState()?.isOutdated === undefined);
  assert.deepEqual(server.settings(), settings);
  assert.deepEqual(server.hosts.current(), hosts);
});
