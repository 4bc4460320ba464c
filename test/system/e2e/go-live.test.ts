/**
 * The commonest set-up, from a fresh start and with the default ports: encrypt on [secure] or health data, with a key or
 * else in the portal with a code, and pass the rest. The test has a network of its own, with Pebble as the ACME server.
 *
 * @story
 */
import assert from 'node:assert/strict';
import type { ChildProcess } from 'node:child_process';
import { get } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { after, before, it } from 'node:test';
import type { TLSSocket } from 'node:tls';
import type { Locator, Page } from 'playwright-core';
import { type AdminClient, createAdminClient } from '#node/admin/client/admin-client.ts';
import type { WebmailServerRow } from '#node/admin/features/partners/webmail/webmail-service.ts';
import type { ServerList } from '#node/admin/features/system/server-certificates/server-certificates-types.ts';
import type { SetupPlan } from '#node/admin/features/system/setup/setup-types.ts';
import type { MessagePage } from '#node/history/traces/queries/cluster-traces.ts';
import { TOTP_STEP_MS, totpCode } from '#node/platform/auth/totp.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { describeInOwnNetwork } from '#test/support/cluster/own-network.ts';
import { type TestBrowser, testBrowser } from '#test/support/e2e/browser.ts';
import { builtPage } from '#test/support/e2e/built-page.ts';
import { runTryOut, type TryOut } from '#test/support/e2e/demo-gateway.ts';
import { accessible } from '#test/support/e2e/page-checks.ts';
import { decodeQuotedPrintable } from '#test/support/gateway/mail-catcher.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { cli } from '#test/support/node/admin/cli/cli-run.ts';
import { startPebble } from '#test/support/node/admin/server/pebble.ts';
import { type ServerFiles, serverFiles } from '#test/support/node/admin/server/server-files.ts';
import { type NextHop, nextHop } from '#test/support/node/mail/send/next-hop.ts';
import { PROGRAM } from '#test/support/program.ts';

const SCREENSHOTS = process.env.SEALGATE_TEST_SCREENSHOTS;
const WAIT_MS = 120_000;
const CLICKS_MAX = 25;
const TYPED_MAX = 12;
const HOST = 'sicher.klinik-nord.de';
const ORGANISATION = 'Klinikum Nord';
const DOCTOR = 'anna@klinik-nord.de';
const SPAM_FILTER_IP = '127.0.0.9';
const STRANGER_IP = '127.0.0.10';
const INSIDE_PORT = 2525;
const ACME_PORT = 14_000;

describeInOwnNetwork('going live with the wizard', import.meta.filename, { [HOST]: '127.0.0.1' }, () => {
  let gateway: TryOut;
  let admin: AdminClient;
  let browser: TestBrowser;
  let page: Page;
  let files: ServerFiles;
  let pebble: ChildProcess;
  let mailServer: NextHop;
  let smartHost: NextHop;
  const effort = { clicks: 0, typed: 0 };

  before(async () => {
    builtPage();
    files = serverFiles();
    pebble = startPebble(files, { acme: ACME_PORT, challenge: 80, unused: ACME_PORT + 1 });
    [mailServer, smartHost] = await Promise.all([nextHop(), nextHop()]);
    const fetch = { allowPrivate: ['127.0.0.0/8'], tlsCaFile: files.path('root.pem') };
    gateway = await runTryOut(
      [process.execPath, PROGRAM],
      {},
      { receive: undefined, webmail: undefined, fetch },
    );
    admin = createAdminClient(dataLayout(join(gateway.folder, 'data')));
    browser = await testBrowser();
    page = await browser.context.newPage();
  });
  after(async () => {
    pebble?.kill();
    await browser?.dispose();
    await gateway?.remove();
    await Promise.all([mailServer?.close(), smartHost?.close()]);
    files?.remove();
  });

  const waitUntil = (condition: () => boolean | Promise<boolean>) =>
    until(condition, WAIT_MS, gateway.output);
  const waitForText = (content: string) => page.getByText(content).first().waitFor();
  const textbox = (name: string) => page.getByRole('textbox', { name, exact: true });
  const initialPassword = () => /password (\S+) \(shown only now\)/.exec(gateway.output())?.[1] ?? '';
  const listWebmailServers = () => admin.query<WebmailServerRow[]>('webmail.servers');

  async function click(role: 'button' | 'link' | 'radio' | 'checkbox', name: string): Promise<void> {
    effort.clicks += 1;
    await page.getByRole(role, { name, exact: true }).click();
  }
  async function type(field: Locator, value: string): Promise<void> {
    effort.typed += 1;
    await field.fill(value);
  }
  async function select(name: string, value: string): Promise<void> {
    effort.clicks += 2;
    await page.getByRole('combobox', { name, exact: true }).selectOption(value);
  }
  async function checkPage(name: string): Promise<void> {
    if (SCREENSHOTS) await page.screenshot({ path: join(SCREENSHOTS, `${name}.png`), fullPage: true });
    await accessible(page, name);
  }
  const send = (from: string, to: string, subject: string, body: string) =>
    submit(INSIDE_PORT, {
      from,
      to: [to],
      mail: `From: ${from}\r\nTo: ${to}\r\nSubject: ${subject}\r\n\r\n${body}\r\n`,
    });
  async function sendAndReceive(to: string, subject: string, body: string): Promise<string> {
    await send(DOCTOR, to, subject, body);
    const findRelayed = () => smartHost.mails.find((mail) => mail.to.includes(to));
    await waitUntil(() => findRelayed() !== undefined);
    return decodeQuotedPrintable(findRelayed()?.raw.toString() ?? '');
  }
  const visit = (url: string) =>
    new Promise<{ issuer: string; html: string }>((resolve) => {
      get(url, { agent: false, rejectUnauthorized: false }, async (response) => {
        const issuer = (response.socket as TLSSocket).getPeerX509Certificate()?.issuer ?? '';
        resolve({ issuer, html: await text(response) });
      }).on('error', () => resolve({ issuer: '', html: '' }));
    });

  it('starts with a message in the demo webmail', async () => {
    await waitUntil(async () => (await admin.query<{ url: string | null }>('webmail.policy')).url !== null);
    await send('alice@example.org', 'walter@patient.example', 'Demo', 'Hello');
    await waitUntil(
      async () => (await admin.query<{ items: number | null }>('webmail.statistics')).items === 1,
    );
  });

  it(`takes at most ${CLICKS_MAX} clicks and ${TYPED_MAX} typed values`, async (t) => {
    await page.goto(gateway.webUrl);
    await type(page.locator('input[autocomplete=username]'), 'admin');
    await type(page.locator('input[autocomplete=current-password]'), initialPassword());
    await click('button', 'Sign in');
    await click('link', 'Start setup');

    await type(textbox('Organisation name'), ORGANISATION);
    await select('Language of notifications', 'de');
    await type(textbox('Country'), 'DE');
    await select('Time zone', 'Europe/Berlin');
    await type(textbox('Mail domains'), 'klinik-nord.de');
    await type(textbox('Public host name'), HOST);
    await click('button', 'Next');

    await type(textbox('Mail server address'), `127.0.0.1:${mailServer.port}`);
    await type(textbox('IP addresses of the spam filter'), SPAM_FILTER_IP);
    await click('radio', 'Through a smart host, such as the spam filter');
    await type(textbox('Smart host address'), `127.0.0.1:${smartHost.port}`);
    await checkPage('go-live-mail-flow');
    await click('button', 'Next');

    await click('checkbox', 'If it contains health data');
    await click('checkbox', 'I agree to this CA’s terms of service');
    await checkPage('go-live-encryption');
    // Not counted: only the test needs another CA than the default.
    await page.getByText('Advanced').click();
    await textbox('ACME directory URL').fill(`https://127.0.0.1:${ACME_PORT}/dir`);
    await click('button', 'Next');

    await click('radio', 'Yes: deliver real mail');
    await waitForText(`notifications link to https://${HOST}/`);
    await waitForText('These demo webmail accounts are erased: walter@patient.example.');
    const { findings, problems } = await admin.query<SetupPlan>('setup.plan', { leaveTryOut: true });
    assert.deepEqual(findings, []);
    assert.deepEqual(problems, []);
    await checkPage('go-live-review');
    await click('button', 'Apply and end demo mode');
    await page.locator('input[autocomplete=new-password]').first().waitFor();
    t.diagnostic(`${effort.clicks} clicks and ${effort.typed} typed values`);
    assert.ok(effort.clicks <= CLICKS_MAX, `${effort.clicks} clicks`);
    assert.ok(effort.typed <= TYPED_MAX, `${effort.typed} typed values`);
  });

  it('obtains a certificate for webmail', async () => {
    // Installing the first one restarts the gateway's processes, the admin server last.
    await waitUntil(async () => {
      const list = await admin.query<ServerList>('serverCertificates.list').catch(() => null);
      return list?.rows.find(({ server }) => server === 'webmail')?.source === 'acme';
    });
  });

  it('asks for a new password and 2FA after the wizard, and says what to configure elsewhere', async () => {
    await page.locator('input[autocomplete=current-password]').fill(initialPassword());
    for (const field of await page.locator('input[autocomplete=new-password]').all())
      await field.fill('plum kettle orbit sandal');
    await click('button', 'Set password');
    await click('button', 'Add authenticator app');
    const secret = (await page.getByRole('dialog').locator('code').textContent()) ?? '';
    await page.getByLabel('Code from the app').fill(totpCode(secret, Math.floor(Date.now() / TOTP_STEP_MS)));
    await click('button', 'Set up');
    await click('button', 'I have saved this');
    await waitForText(`configure your spam filter to deliver incoming mail to ${HOST}, port 25.`);
    await checkPage('go-live-connect');
  });

  it("notifies a patient in the organisation's name and language, with a link that works", async () => {
    const notification = await sendAndReceive(
      'mia@client.example',
      '[secure] Termin',
      'Donnerstag, Zimmer 12',
    );
    assert.match(notification, /^Content-Language: de\r$/m);
    assert.ok(notification.includes(ORGANISATION), notification);
    assert.doesNotMatch(notification, /Zimmer 12|127\.0\.0\.1:\d/);
    const [link = ''] = new RegExp(`https://${HOST}/\\S+`).exec(notification) ?? [];
    // The notification leaves once the server has the message.
    const { issuer, html } = await visit(link);
    assert.match(issuer, /Pebble/);
    assert.ok(html.includes(ORGANISATION), html);
    assert.match(html, /code/i);
  });

  it('protects health data by webmail, and passes other mail unchanged', async () => {
    const findings = 'Discharge letter. Diagnosis: diabetes mellitus and hypertension. Medication: insulin.';
    const health = await sendAndReceive('leo@client.example', 'Findings', findings);
    assert.ok(health.includes(`https://${HOST}/`), health);
    assert.ok(!health.includes('insulin'), health);
    assert.match(
      await sendAndReceive('shop@client.example', 'Order', 'Ten chairs'),
      /Order\r\n\r\nTen chairs\r\n$/,
    );
  });

  it('accepts incoming mail only from the spam filter', async () => {
    const mail = { from: 'eve@client.example', to: [DOCTOR], mail: 'Subject: Spam\r\n\r\nHello\r\n' };
    await cli('--config', join(gateway.folder, 'sealgate.yaml'))('status');
    await assert.rejects(submit(25, { ...mail, localAddress: STRANGER_IP }), /\b5\d\d\b/);
    const listRejections = async () =>
      (await admin.query<MessagePage>('mails.list', { rejected: 'only' })).rejections;
    await waitUntil(async () => (await listRejections())?.length !== 0);
    assert.deepEqual(
      (await listRejections())?.map(({ peer }) => peer),
      [STRANGER_IP],
      'the probe of the status command is not listed as a rejection',
    );
    await submit(25, { ...mail, localAddress: SPAM_FILTER_IP });
    await waitUntil(() => mailServer.mails.some(({ from }) => from === mail.from));
  });

  it('keeps nothing of the demo, and has nothing left to apply', async () => {
    const lists = await Promise.all(
      ['webmail.accounts', 'externalUsers.list', 'policy.state'].map((name) => admin.query(name, {})),
    );
    const [accounts, externalUsers, { published }] = lists as [
      object,
      object,
      { published: { book: object } },
    ];
    assert.doesNotMatch(JSON.stringify([accounts, externalUsers, published.book]), /walter|Demo:/);
    await waitUntil(
      async () => (await admin.query<{ items: number | null }>('webmail.statistics')).items === 2,
    );
    assert.deepEqual(
      (await listWebmailServers()).map(({ isBuiltIn }) => isBuiltIn),
      [true],
    );
    const plan = await admin.query<SetupPlan>('setup.plan', {});
    const { problems, ...changes } = plan;
    // Browsers do not trust Pebble's root.
    assert.deepEqual(
      problems.map(({ code, facts }) => `${code} ${facts.context}`),
      ['link-not-public untrusted'],
    );
    const remaining = Object.entries(changes).filter(([, value]) =>
      Array.isArray(value) ? value.length > 0 : value,
    );
    assert.deepEqual(remaining, []);
  });
});
