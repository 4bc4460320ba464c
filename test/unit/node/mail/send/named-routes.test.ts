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
  const describeRoute = (via?: string) => {
    const { row, hops, tls, user, lifetimeMs } = explainRoute(settings, 'jo@example.net', via);
    return { row, host: hops[0]?.host, tls, user, lifetimeMs };
  };
  assert.deepEqual(describeRoute('clinic'), {
    row: 1,
    host: 'relay.example',
    tls: 'verified',
    user: 'clinic',
    lifetimeMs: 1000,
  });
  assert.deepEqual(describeRoute(), {
    row: 3,
    host: 'smart.example',
    tls: 'opportunistic',
    user: null,
    lifetimeMs: settings.send.lifetimeMs,
  });
});

it('explains that a cloud mail server with a return route comes before the table', () => {
  const cloud = { domains: ['example.org'], host: 'tenant.example', port: 25, wayOut: 'tenant' as const };
  const describeRoute = (address: string, returns: boolean, via?: string) => {
    const route = explainRoute(settings, address, via, [{ name: 'm365', returns, settings: cloud }]);
    return { host: route.hops[0]?.host, tls: route.tls, cloud: route.cloud, cloudRelays: route.cloudRelays };
  };
  assert.deepEqual(describeRoute('jo@Example.org', true), {
    host: 'tenant.example',
    tls: 'verified',
    cloud: 'm365',
    cloudRelays: undefined,
  });
  assert.deepEqual(describeRoute('jo@example.net', true), {
    host: 'smart.example',
    tls: 'opportunistic',
    cloud: undefined,
    cloudRelays: ['m365'],
  });
  assert.deepEqual(describeRoute('jo@example.org', false), {
    host: 'smart.example',
    tls: 'opportunistic',
    cloud: undefined,
    cloudRelays: undefined,
  });
  assert.equal(describeRoute('jo@example.org', true, 'clinic').host, 'relay.example');
});

it('offers a reserved route only to its organisation', () => {
  assert.deepEqual(listRouteNames(settings, 'north'), ['clinic', 'north']);
  for (const owner of [null, 'south']) assert.deepEqual(listRouteNames(settings, owner), ['clinic']);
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
