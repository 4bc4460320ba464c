/** What all alert sources have in common: isolated failures, valid links, and respect for permissions. */
import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { it } from 'node:test';
import { type Alert, collectAlerts, createAlert } from '#node/admin/server/api/alert-source.ts';
import { PASSWORD, runningWeb } from '#test/support/node/admin/server/running-web.ts';
import { overrideStatus } from '#test/support/node/admin/server/sample-status.ts';
import { webClient } from '#test/support/node/admin/server/web-client.ts';

const alert: Alert = { code: 'a', severity: 'red', facts: {}, sentence: 'a', page: '/', of: 'cluster' };

it('reports a failing alert source, and still returns the alerts of the others', async () => {
  const broken = () => Promise.reject(new Error('no disk'));
  const [unknown, ...rest] = await collectAlerts({ broken, working: () => [alert] }, 0);
  assert.equal(unknown?.code, 'alarms-unknown');
  assert.deepEqual(unknown?.facts, { name: 'broken', reason: 'no disk' });
  assert.deepEqual(rest, [alert]);
});

it('links every alert to an existing page', () => {
  const readSources = (pattern: string): string =>
    globSync(pattern)
      .map((file) => readFileSync(file, 'utf8'))
      .join('');
  const routes = readSources('admin-ui/src/**/*{router,routes}.{ts,tsx}');
  const pages = [
    ...readSources('node/admin/{server,features}/**/*.ts').matchAll(
      /(?:\bpage: |\bgatewayAlert\(|\bclusterAlert\()('\/[^']*')/g,
    ),
  ];
  assert.ok(pages.length > 40, 'the scan found too few pages to prove anything');
  assert.deepEqual(
    pages.map(([, page = '']) => page.replace(/\?tab=\w+/, '')).filter((page) => !routes.includes(page)),
    [],
  );
});

it("names a certificate's owner only to operators who may list certificates", async (t) => {
  const web = await runningWeb();
  t.after(() => web.dispose());
  const expiring = { count: 1, name: 'anna@example.org', endsAtMs: Date.now() };
  overrideStatus(t, web, { ending: expiring, undecidedKeys: { count: 1, address: 'bob@partner.example' } });
  for (const role of ['ca-operator', 'network-operator'] as const) {
    await web.addOperator(role, [role]);
    const client = webClient(web.url);
    await client.signIn(role, PASSWORD);
    const overview = JSON.stringify((await client.query('status.overview')).data);
    assert.match(overview, /keys-undecided/);
    assert.equal(/anna@|bob@/.test(overview), role === 'ca-operator');
  }
});

it('builds the English text from the catalogue, with the plural form and the command', () => {
  assert.match(
    createAlert('amber', 'mails-held', { count: 1 }).sentence,
    /^1 quarantined message needs .* Command: sealgate quarantine list$/,
  );
  const { sentence, page, of } = createAlert('red', 'directory-stale', {
    name: 'hq',
    hours: 30,
    why: '{{name}}',
  });
  assert.match(
    sentence,
    /^The directory hq has not responded for 30 h.*\(\{\{name\}\}\).* sealgate directories test hq$/,
  );
  assert.equal(page, '/people/directories');
  assert.equal(of, 'cluster');
});
