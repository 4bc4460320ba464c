/** Routes that do not depend on the address: rows of `send.routes` that rules choose by name, and the own listener. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { listRouteNames } from '#node/admin/features/policy/rules/named-routes.ts';
import { explainRoute } from '#node/mail/routing/explain-route.ts';
import { createRouter, findOwnListener } from '#node/mail/routing/mailer-table.ts';
import { settingsSchema } from '#node/platform/config/settings.ts';

const withRoutes = (...routes: object[]) => settingsSchema.parse({ send: { routes } });
const settings = withRoutes(
  { name: 'clinic', host: 'relay.example', port: 587, tls: 'verified', user: 'clinic', lifetimeMs: 1000 },
  { name: 'north', organisation: 'north', host: 'north.example' },
  { domain: '*', host: 'smart.example' },
);

it('uses a named route, with its TLS level, user and lifetime, only when it is chosen', () => {
  const summary = (via?: string) => {
    const { row, hops, tls, user, lifetimeMs } = explainRoute(settings, 'jo@example.net', via);
    return [row, hops[0]?.host, tls, user, lifetimeMs];
  };
  assert.deepEqual(summary('clinic'), [1, 'relay.example', 'verified', 'clinic', 1000]);
  assert.deepEqual(summary(), [3, 'smart.example', 'opportunistic', null, settings.send.lifetimeMs]);
});

it('explains that a cloud mail server with a return route comes before the table', () => {
  const cloud = { domains: ['example.org'], host: 'tenant.example', port: 25, wayOut: 'tenant' as const };
  const summary = (address: string, returns: boolean, via?: string) => {
    const route = explainRoute(settings, address, via, [{ name: 'm365', returns, settings: cloud }]);
    return [route.hops[0]?.host, route.tls, route.cloud, route.cloudRelays];
  };
  assert.deepEqual(summary('jo@Example.org', true), ['tenant.example', 'verified', 'm365', undefined]);
  assert.deepEqual(summary('jo@example.net', true), ['smart.example', 'opportunistic', undefined, ['m365']]);
  assert.deepEqual(summary('jo@example.org', false), [
    'smart.example',
    'opportunistic',
    undefined,
    undefined,
  ]);
  assert.equal(summary('jo@example.org', true, 'clinic')[0], 'relay.example');
});

it('offers a reserved route only to its organisation', () => {
  assert.deepEqual(
    [null, 'north', 'south'].map((owner) => listRouteNames(settings, owner)),
    [['clinic'], ['clinic', 'north'], ['clinic']],
  );
});

it('requires either a domain or a name', () => {
  for (const row of [{}, { name: 'a', domain: 'example.org' }])
    assert.throws(() => withRoutes({ host: 'relay.example', ...row }), /either a domain, or a name/);
});

it('defers mail between organisations if no outside listener can take it', () => {
  const routeWith = (listener: object) => {
    const { receive } = settingsSchema.parse({
      receive: { listeners: [{ name: 'only', port: 2526, peers: ['127.0.0.1'], ...listener }] },
    });
    return createRouter(settings.send.routes, findOwnListener(receive))('jo@south.example', false, true);
  };
  assert.equal(routeWith({ zone: 'outside' }).isOwnListener, true);
  for (const listener of [{ zone: 'inside' }, { zone: 'outside', afterGateway: true }])
    assert.match(routeWith(listener).deferralReason ?? '', /needs an outside listener/);
});
