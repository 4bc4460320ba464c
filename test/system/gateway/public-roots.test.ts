/**
 * The public root store of a new gateway, with a stand-in public CA: by command line, by mail and in the browser.
 *
 * @story
 */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer as createHttpServer } from 'node:http';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { after, before, it } from 'node:test';
import { createAdminClient } from '#node/admin/client/admin-client.ts';
import type { PublicRootStore } from '#node/admin/features/pki/public-roots/public-root-rows.ts';
import { loadShippedList } from '#node/admin/features/pki/public-roots/root-lists.ts';
import { testBrowser } from '#test/support/e2e/browser.ts';
import { accessible, fitsWidth } from '#test/support/e2e/page-checks.ts';
import { type OpensslCa, opensslCa } from '#test/support/gateway/openssl-ca.ts';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import { allowPasswordOnly } from '#test/support/gateway/password-only.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { type Cli, cli, expectSuccess } from '#test/support/node/admin/cli/cli-run.ts';
import { ccadbReport } from '#test/support/node/pki/root-lists.ts';

const SCREENSHOTS = process.env.SEALGATE_TEST_SCREENSHOTS;
const alice = 'alice@example.org';
const paul = 'paul@partner.example';
let gateway: Gateway;
let run: Cli;
let publicCa: OpensslCa;
let shipped: { certificate: Buffer }[];

before(async () => {
  publicCa = opensslCa('Stand-in');
  const mirror = '-newkey rsa:2048 -nodes -keyout mirror.key -out mirror.pem -subj /CN=mirror';
  publicCa.run(['req', '-x509', ...mirror.split(' '), '-addext', 'subjectAltName=IP:127.0.0.1']);
  const tlsCaFile = join(publicCa.folder, 'mirror.pem');
  gateway = await runGateway({ fetch: { allowPrivate: ['127.0.0.1/32'], tlsCaFile } });
  run = cli('--config', gateway.settingsFile);
  await addOurDomain(gateway, 'example.org');
  publicCa.issue('paul', paul);
  shipped = (await loadShippedList()).roots.map(({ der }) => ({
    certificate: Buffer.from(der, 'base64url'),
  }));
  await waitUntil(() => gateway.output().includes('First sign-in'), 'the first start');
});
after(async () => {
  await gateway?.remove();
  publicCa?.remove();
});

const waitUntil = (condition: () => boolean | Promise<boolean>, what: string): Promise<void> =>
  until(condition, 60_000, () => `${what}\n${gateway.output()}`);

function saveFile(name: string, content: string | Buffer): string {
  writeFileSync(join(gateway.folder, name), content);
  return join(gateway.folder, name);
}

let messageCount = 0;
async function isSignatureValid(): Promise<boolean> {
  const subject = `signed-${++messageCount}`;
  const mail = publicCa.signedMail({ by: 'paul', from: paul, to: alice, subject });
  await submit(gateway.outsidePort, { from: paul, to: [alice], mail });
  const { text } = await gateway.arrival(alice, (item) => item.text.includes(subject));
  return /^X-Sealgate-Report: Valid signature/m.test(text);
}

const readRootStore = (client = gateway.admin) => client.query<PublicRootStore>('publicRoots.list');
const findStandInRoot = async (client = gateway.admin) =>
  (await readRootStore(client)).roots.find(({ subject }) => subject.includes('Stand-in'));

it('starts with the shipped roots, which stay out of the certificate list', async () => {
  const { enabled, origin, roots } = await readRootStore();
  assert.equal(enabled, true);
  assert.equal(origin.kind, 'snapshot');
  assert.equal(roots.length, shipped.length);
  assert.doesNotMatch(await expectSuccess(run('certs', 'list')), /GlobalSign/);
  assert.doesNotMatch(await expectSuccess(run('certs', 'expiring', '--days', '3000')), /GlobalSign/);
  assert.equal(await isSignatureValid(), false);
  await waitUntil(
    async () => (await expectSuccess(run('ca', 'pending'))).includes('Stand-in'),
    'the pending CA',
  );
});

it('rejects a truncated list, previews a complete one, and trusts its new root', async () => {
  const truncated = await run(
    'roots',
    'update',
    saveFile('short.csv', ccadbReport(...shipped.slice(0, 9))),
    '--reason',
    'test',
  );
  assert.equal(truncated.code, 1);
  assert.match(truncated.out, /may be truncated/);
  const file = saveFile('roots.csv', ccadbReport(...shipped, { certificate: publicCa.root }));
  assert.match(
    await expectSuccess(run('roots', 'update', file, '--dry-run')),
    /^\+ added .*Stand-in.*\nDry run/,
  );
  assert.equal(await findStandInRoot(), undefined);
  await expectSuccess(run('roots', 'update', file, '--reason', 'new list'));
  assert.match(
    await expectSuccess(run('roots', 'history')),
    /^.*roots\.csv.*new list.*\n {2}\+ added .*Stand-in/,
  );
  assert.doesNotMatch(await expectSuccess(run('ca', 'pending')), /Stand-in/);
  await waitUntil(isSignatureValid, 'a valid signature');
  await waitUntil(
    async () => (await expectSuccess(run('certs', '--search', paul))).includes(paul),
    'Paul’s certificate',
  );
  const mail = `From: ${alice}\r\nTo: ${paul}\r\nSubject: reply\r\n\r\nconfidential\r\n`;
  await submit(gateway.insidePort, { from: alice, to: [paul], mail });
  assert.match((await gateway.arrival(paul)).text, /smime-type=(auth)?enveloped-data/i);
  const listWithoutStandIn = saveFile('without.csv', ccadbReport(...shipped));
  assert.match(
    await expectSuccess(run('roots', 'update', listWithoutStandIn, '--dry-run')),
    /1 certificate of an external user is no longer trusted/,
  );
});

it('encrypts an immediate reply while the CA is slow to answer', async (t) => {
  const sue = 'sue@partner.example';
  const responder = createHttpServer(({ url }, response) => {
    if (url === '/crl') response.end(crl);
    else setTimeout(() => response.end('not an OCSP response'), 1500);
  }).listen(0, '127.0.0.1');
  t.after(() => responder.close());
  await once(responder, 'listening');
  const url = `http://127.0.0.1:${(responder.address() as AddressInfo).port}`;
  writeFileSync(join(publicCa.folder, 'index'), '');
  writeFileSync(
    join(publicCa.folder, 'ca.cnf'),
    '[ca]\ndefault_ca=c\n[c]\ndatabase=index\ndefault_md=sha256\n',
  );
  const crl = publicCa.run(
    'ca -config ca.cnf -gencrl -crldays 1 -cert issuing.pem -keyfile issuing.key'.split(' '),
  );
  publicCa.issue('sue', sue, 'both', [
    `authorityInfoAccess=OCSP;URI:${url}/ocsp`,
    `crlDistributionPoints=URI:${url}/crl`,
  ]);
  const signed = publicCa.signedMail({ by: 'sue', from: sue, to: alice, subject: 'slow' });
  await submit(gateway.outsidePort, { from: sue, to: [alice], mail: signed });
  await gateway.arrival(alice, ({ text }) => text.includes('<slow@'));
  const mail = `From: ${alice}\r\nTo: ${sue}\r\nSubject: reply\r\n\r\nconfidential\r\n`;
  await submit(gateway.insidePort, { from: alice, to: [sue], mail });
  assert.match((await gateway.arrival(sue)).text, /smime-type=(auth)?enveloped-data/i);
});

it('stops trusting a distrusted root, while a view of the past still shows it as trusted', async () => {
  const { rows } = await gateway.admin.query<{ rows: { position: string }[] }>('audit.events', { limit: 1 });
  const { id } = (await findStandInRoot())!;
  await expectSuccess(run('roots', 'distrust', id.slice(0, 14), '--reason', 'incident'));
  await waitUntil(async () => !(await isSignatureValid()), 'an untrusted signature');
  await expectSuccess(run('certs', 'import', saveFile('root.pem', publicCa.root), '--reason', 'test'));
  assert.match((await run('certs', 'trust', id, '--reason', 'test')).err, /distrusted as a public root/);
  assert.equal((await findStandInRoot())?.state, 'distrusted');
  assert.equal(
    (await findStandInRoot(createAdminClient(gateway.layout, null, { at: rows[0]!.position })))?.state,
    'trusted',
  );
});

it('downloads the list over HTTPS only, and a distrusted root stays distrusted', async (t) => {
  const [cert, key] = ['pem', 'key'].map((type) => readFileSync(join(publicCa.folder, `mirror.${type}`)));
  let body = '';
  const server = createServer({ cert, key }, (_, response) => response.end(body)).listen(0, '127.0.0.1');
  t.after(() => server.close());
  await once(server, 'listening');
  const hostAndPath = `127.0.0.1:${(server.address() as AddressInfo).port}/roots.csv`;
  assert.notEqual((await run('roots', 'set', '--url', `http://${hostAndPath}`, '--reason', 'test')).code, 0);
  await expectSuccess(run('roots', 'set', '--url', `https://${hostAndPath}`, '--reason', 'test'));
  assert.match((await run('roots', 'update', '--reason', 'test')).err, /neither certdata/);
  body = ccadbReport(...shipped, { certificate: publicCa.root, distrustAfter: '2030.01.31' });
  assert.match(
    await expectSuccess(run('roots', 'update', '--reason', 'test')),
    /^~ changed .*distrust after 2030-01-31/,
  );
  assert.equal((await readRootStore()).origin.kind, 'download');
  assert.equal((await findStandInRoot())?.state, 'distrusted');
});

it('updates the list, approves a root and trusts an imported CA in the browser', async (t) => {
  const newRoot = opensslCa('Newcomer');
  const privateCa = opensslCa('Partner');
  const browser = await testBrowser();
  t.after(() => Promise.all([browser.dispose(), newRoot.remove(), privateCa.remove()]));
  const settings = saveFile('apply.yaml', 'publicRoots: { additions: approved, url: null }\n');
  await expectSuccess(run('apply', '-f', settings));
  const page = await browser.context.newPage();
  await page.emulateMedia({ colorScheme: 'dark', reducedMotion: 'reduce' });
  const password = /password (\S+) \(shown/.exec(gateway.output())![1]!;
  const ownPassword = 'a long password of my own';
  await allowPasswordOnly(gateway.admin);
  const asAdmin = createAdminClient(gateway.layout, { name: 'admin', password });
  await asAdmin.mutate('session.changePassword', { current: password, next: ownPassword });
  await page.goto(`${gateway.webUrl}/certificates/trusted`);
  await page.locator('input[autocomplete=username]').fill('admin');
  await page.locator('input[autocomplete=current-password]').fill(ownPassword);
  await page.keyboard.press('Enter');
  async function checkPage(name: string): Promise<void> {
    await accessible(page, name);
    await fitsWidth(page, name);
    if (SCREENSHOTS) await page.screenshot({ path: join(SCREENSHOTS, `${name}.png`) });
  }
  async function confirm(title: string, action: string): Promise<void> {
    const dialog = page.getByRole('dialog', { name: title });
    await dialog.getByLabel('Reason').fill('checked');
    await dialog.getByRole('button', { name: action, exact: true }).click();
    await dialog.waitFor({ state: 'detached' });
  }
  await page.setViewportSize({ width: 360, height: 1300 });
  await page.getByRole('button', { name: 'Update', exact: true }).click();
  const next = ccadbReport(
    ...shipped.slice(1),
    { certificate: publicCa.root },
    { certificate: newRoot.root },
  );
  await page.getByRole('dialog').locator('input[type=file]').setInputFiles(saveFile('next.csv', next));
  await page.getByRole('button', { name: 'Preview' }).click();
  await page.getByRole('dialog').getByText('Removed').waitFor();
  await checkPage('roots-update');
  await page.getByLabel('Apply this list anyway').check(); // It lifts a distrust date.
  await confirm('Update the public roots', 'Apply');
  const row = page.getByRole('row', { name: 'Newcomer' });
  await row.getByText('Awaiting approval').waitFor();
  await checkPage('trusted-cas');
  await row.getByRole('button', { name: 'Trust', exact: true }).click();
  await confirm('Trust this CA', 'Trust');
  assert.match(await expectSuccess(run('roots', 'list', '--search', 'Newcomer')), / trusted /);

  await page.getByText('Roots for TLS').click();
  await page.getByText('The gateway verifies mail servers').waitFor();
  await checkPage('tls-roots');
  await page.getByRole('row', { name: 'Amazon Root CA 1' }).getByRole('button', { name: 'Distrust' }).click();
  await page.getByText('each list that has the root').waitFor();
  await checkPage('tls-distrust');
  await confirm('Distrust this CA', 'Distrust');
  assert.match(
    await expectSuccess(run('roots', 'list', '--tls', '--search', 'Amazon Root CA 1')),
    / distrusted /,
  );

  await page.getByRole('button', { name: 'Import a CA' }).click();
  await page
    .getByRole('dialog')
    .locator('input[type=file]')
    .setInputFiles(saveFile('partner.pem', privateCa.root));
  await page.getByRole('dialog').locator('button[type=submit]').click();
  await page.getByRole('dialog').getByRole('button', { name: 'Trust', exact: true }).click();
  await confirm('Trust this CA', 'Trust');
  await page.getByRole('dialog').getByText('CA trusted').waitFor();
  assert.match(await expectSuccess(run('ca', 'private')), / trusted .*Partner/);
});
