/** The settings of a route with OAuth. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { stringify } from 'yaml';
import { sharedSettingsDecider } from '#domain/admin/setup/shared-settings.ts';
import { storedPasswordFile } from '#node/platform/config/route-passwords.ts';
import { sendSettings } from '#node/platform/config/send-settings.ts';

const oauth = { provider: 'entra', tenant: 'example.org', clientId: '00001111-aaaa-2222-bbbb-3333cccc4444' };
const route = {
  domain: '*',
  host: 'oauth.example',
  port: 587,
  tls: 'verified',
  user: 'gateway@example.org',
  oauth,
};
const parse = (change: object) => sendSettings.safeParse({ routes: [{ ...route, ...change }] });

it('an OAuth route needs a mailbox, named servers, verified TLS and an HTTPS sign-in URL', () => {
  const findProblem = (change: object) => parse(change).error?.issues[0]?.path.slice(2).join('.');
  assert.equal(findProblem({}), undefined);
  assert.equal(findProblem({ user: undefined }), 'user');
  assert.equal(findProblem({ user: 'a\x01auth=@example.org' }), 'user');
  assert.equal(findProblem({ tls: 'mandatory' }), 'tls');
  assert.equal(findProblem({ otherHosts: ['mx:example.net'] }), 'host');
  assert.equal(findProblem({ oauth: { ...oauth, signInUrl: 'http://login.example' } }), 'oauth.signInUrl');
});

it('stores the secret separately for each sign-in URL, scope and tenant, and separately from a password', () => {
  const findFile = (changed: object | undefined) =>
    storedPasswordFile('/data', parse({ oauth: changed }).data!.routes[0]!);
  const changes = [{}, { signInUrl: 'https://other.example' }, { scope: 'other' }, { tenant: 'example.net' }];
  const files = [findFile(undefined), ...changes.map((change) => findFile({ ...oauth, ...change }))];
  assert.equal(new Set(files).size, files.length);
  assert.equal(findFile(Object.fromEntries(Object.entries(oauth).reverse())), findFile(oauth));
});

it('a shared setting with an OAuth route requires event schema 2', () => {
  const findSchema = (after: string) =>
    sharedSettingsDecider.minSchemaVersion?.({
      type: 'SharedSettingsChanged',
      gateway: 'gw-1',
      entries: [{ scope: 'cluster', name: 'send.routes', before: '', after }],
      at: 0,
    });
  assert.equal(findSchema(stringify([route])), 2);
  assert.equal(findSchema(JSON.stringify([route])), 2);
  assert.equal(findSchema(stringify([{ ...route, oauth: undefined }])), 1);
});
