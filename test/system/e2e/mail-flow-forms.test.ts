/**
 * The mail flow forms and a reboot, in Chromium against a real gateway. The privileged service runs with a folder of the
 * test as its root, where `systemctl` is a script that only records its arguments.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, afterEach, before, describe, it } from 'node:test';
import { promisify } from 'node:util';
import type { Locator, Page } from 'playwright-core';
import { parse } from 'yaml';
import { storedPasswordFile } from '#node/platform/config/route-passwords.ts';
import { type OpenClusterPage, openClusterPage } from '#test/cluster/cluster-page.ts';
import { accessible, fitsWidth } from '#test/support/e2e/page-checks.ts';
import { freePort } from '#test/support/free-port.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { type NextHop, nextHop } from '#test/support/node/mail/send/next-hop.ts';
import { PROGRAM } from '#test/support/program.ts';

const SCREENSHOTS = process.env.SEALGATE_TEST_SCREENSHOTS;
const WAIT_MS = 45_000;
const ARCHIVE = {
  domain: 'archive.example',
  host: '127.0.0.1',
  port: 9,
  lifetimeMs: '2d',
  retryAfterMs: ['10m'],
};

describe('the mail flow forms', () => {
  const root = mkdtempSync(join(tmpdir(), 'sealgate-root-'));
  const systemctlCallsFile = join(root, 'calls');
  let service: ChildProcess;
  let gateway: Gateway;
  let browser: OpenClusterPage;
  let page: Page;
  let dialog: Locator;
  let relay: NextHop;

  before(async () => {
    mkdirSync(join(root, 'bin'));
    writeFileSync(join(root, 'bin/systemctl'), `#!/bin/sh\necho "$@" >>'${systemctlCallsFile}'\n`, {
      mode: 0o755,
    });
    const socket = join(root, 'network.sock');
    service = spawn(process.execPath, [PROGRAM, 'network', 'serve', '--root', root, '--socket', socket], {
      stdio: 'ignore',
    });
    process.env.SEALGATE_NETWORK_SOCKET = socket;
    relay = await nextHop({
      ehlo: ['AUTH PLAIN', '8BITMIME'],
      on: (line) => (line.startsWith('AUTH') ? '235 2.7.0 Ok\r\n' : undefined),
    });
    gateway = await runGateway({ send: { routes: [ARCHIVE] } });
    await gateway.admin.mutate('people.addDomain', { domain: 'example.org', reason: 'test' });
    browser = await openClusterPage(gateway, 'administrator');
    ({ page } = browser);
    page.setDefaultTimeout(WAIT_MS);
    dialog = page.getByRole('dialog');
  });
  afterEach(() => page.keyboard.press('Escape'));
  after(async () => {
    delete process.env.SEALGATE_NETWORK_SOCKET;
    await browser?.dispose();
    await gateway?.remove();
    await relay?.close();
    service?.kill();
    rmSync(root, { recursive: true, force: true });
  });

  const press = (name: string) => page.getByRole('button', { name, exact: true }).click();
  const followLink = (name: string) => page.getByRole('link', { name, exact: true }).click();
  const field = (name: string) => dialog.getByRole('textbox', { name, exact: true });
  const readSettingsFile = () => parse(readFileSync(gateway.settingsFile, 'utf8'));
  const sendMailTo = (to: string, port = gateway.insidePort, body = 'Hello') =>
    submit(port, {
      from: 'ann@example.org',
      to: [to],
      mail: `From: ann@example.org\r\nTo: ${to}\r\nSubject: test\r\n\r\n${body}\r\n`,
    });
  async function save(): Promise<void> {
    await field('Reason').fill('a test');
    await dialog.getByRole('button', { name: 'Save', exact: true }).click();
  }
  /** Waits until the page shows the text again after the restart. */
  async function saveAndExpect(text: string): Promise<void> {
    await save();
    await dialog.waitFor({ state: 'detached' });
    await page.getByRole('table').getByText(text).first().waitFor();
  }
  async function assertRejectedAt(input: Locator, text: string): Promise<void> {
    await save();
    await dialog.getByText(text).waitFor();
    assert.equal(await input.getAttribute('aria-invalid'), 'true');
  }
  async function checkPage(name: string): Promise<void> {
    await accessible(page, name);
    if (SCREENSHOTS) await page.screenshot({ path: join(SCREENSHOTS, `${name}.png`), fullPage: true });
    await page.setViewportSize({ width: 360, height: 740 });
    await fitsWidth(page, name);
    if (SCREENSHOTS) await page.screenshot({ path: join(SCREENSHOTS, `${name}-phone.png`), fullPage: true });
    await page.setViewportSize({ width: 1280, height: 900 });
  }
  const listRelayLogins = () =>
    relay.lines.flatMap((line) => /^AUTH PLAIN (.+)/.exec(line)?.[1] ?? []).map((text) => atob(text));

  it('change the smart host in three clicks from the overview, and mail takes the new route', async () => {
    await page.goto(gateway.webUrl);
    await followLink('Mail flow');
    await press('Edit smart host');
    await field('Port').fill(String(relay.port));
    await field('Username').fill('gateway');
    await dialog.getByLabel('Password', { exact: true }).fill('first secret');
    await saveAndExpect(`127.0.0.1:${relay.port}`);
    await checkPage('routes');
    await sendMailTo('eve@partner.example');
    await until(() => relay.mails.length === 1, WAIT_MS, gateway.output);
    assert.deepEqual(listRelayLogins(), ['\0gateway\0first secret']);
    assert.deepEqual(gateway.delivered, []);
    assert.deepEqual(readSettingsFile().send.routes[0], ARCHIVE);
  });

  it("never reveal the smart host's password, and ask for it again if the server changes", async () => {
    const responses = JSON.stringify([
      await gateway.admin.query('settings.state'),
      await gateway.admin.query('audit.events', {}),
      readSettingsFile(),
    ]);
    assert.match(responses, /RoutePasswordSet/);
    assert.doesNotMatch(responses + gateway.output(), /first secret/);
    await press('Edit smart host');
    await field('Server').fill('relay example');
    await assertRejectedAt(field('Server'), 'is not a host name or an IP address');
    await field('Server').fill('localhost');
    await assertRejectedAt(dialog.getByLabel('Password', { exact: true }), 'Enter the password again');
    await checkPage('smart-host');
    await press('Cancel');
  });

  it('put a partner’s TLS requirement ahead of the smart host, which keeps its password', async () => {
    await followLink('Outbound TLS');
    await press('Require TLS for a partner');
    await field('Recipient domain').fill('clinic.example');
    await dialog.getByText(`and not through 127.0.0.1:${relay.port}`).waitFor();
    await saveAndExpect('clinic.example');
    assert.deepEqual(readSettingsFile().send.routes.slice(0, 2), [
      ARCHIVE,
      { host: 'mx:*', tls: 'verified', domain: 'clinic.example' },
    ]);
    await sendMailTo('bob@partner.example');
    await until(() => relay.mails.length === 2, WAIT_MS, gateway.output);
    assert.equal(listRelayLogins().at(-1), '\0gateway\0first secret');
  });

  it('approve a partner for the TLS method, and exclude a domain from it', async () => {
    await followLink('Outbound TLS');
    await press('Require TLS for a partner');
    await field('Recipient domain').fill('lab.example');
    await dialog.getByLabel('Approve for the encryption method TLS').check();
    await checkPage('tls-partner');
    await saveAndExpect('approved as an encryption method');
    assert.ok(readSettingsFile().send.routes.some(({ tlsMethod }: { tlsMethod?: boolean }) => tlsMethod));
    await press('Edit: TLS as an encryption method');
    assert.match(await field('Domains excluded from verified TLS').inputValue(), /^gmail\.com\n/);
    await field('Domains excluded from verified TLS').fill('gmail.com\nfreemail.example');
    await checkPage('tls-method');
    await save();
    await page.getByText('Excluded domains (2): gmail.com, freemail.example').waitFor();
    assert.deepEqual(readSettingsFile().send.tlsExcludedDomains, ['gmail.com', 'freemail.example']);
    await dialog.waitFor({ state: 'detached' });
    await checkPage('tls-page');
  });

  it("keep a route's hidden settings, and show the gateway's error at the field", async () => {
    await followLink('Smart host and routes');
    await press('Edit: archive.example');
    await field('Server').fill('127.0.0.1:10');
    await assertRejectedAt(field('Server'), 'has a different port');
    await field('Server').fill('localhost');
    await saveAndExpect('localhost:9');
    assert.deepEqual(readSettingsFile().send.routes[0], { ...ARCHIVE, host: 'localhost' });
  });

  it('add a listener that accepts mail, but no open relay', async () => {
    const port = await freePort();
    await followLink('Listeners');
    await press('Add listener');
    await field('Name').fill('second');
    await dialog.getByLabel('Zone').selectOption('inside');
    await field('Port').fill(String(port));
    await assertRejectedAt(field('Allowed clients'), 'anyone could send mail in your name');
    await field('Listen address').fill('127.0.0.1');
    await field('Allowed clients').fill('127.0.0.1');
    await saveAndExpect('second');
    await checkPage('listeners');
    assert.match(await sendMailTo('eve@partner.example', port), /^250/);
  });

  it('set limits in their units, within bounds', async () => {
    await followLink('Limits');
    await press('Edit: Delivery');
    await field('Queue lifetime (hours)').fill('0.1');
    await assertRejectedAt(field('Queue lifetime (hours)'), 'The minimum is 1.');
    await field('Queue lifetime (hours)').fill('48');
    await saveAndExpect('2 days');
    assert.deepEqual(Object.keys(readSettingsFile().send), ['routes', 'tlsExcludedDomains', 'lifetimeMs']);
    assert.equal(readSettingsFile().send.lifetimeMs, 172_800_000);
    await checkPage('limits');
  });

  it('find settings by their usual names, and show them with units', async () => {
    await page.goto(`${gateway.webUrl}/system/settings`);
    await page.getByRole('table').waitFor();
    await checkPage('settings');
    for (const [search, found] of [
      ['relay', 'Smart host and routes'],
      ['smarthost', 'Smart host and routes'],
      ['message size', '100 MB'],
    ] as const) {
      await page.getByRole('main').getByRole('textbox', { name: 'Search' }).fill(search);
      await page.getByRole('table').getByText(found, { exact: true }).waitFor();
    }
    await page.goto(`${gateway.webUrl}/system/settings?open=send.lifetimeMs`);
    assert.equal(await field('Value').inputValue(), '2d');
    await page.goto(`${gateway.webUrl}/system/settings?open=portal`);
    await page.getByText('Keys of this setting').click();
    await page.getByText('The maximum number of attachments per reply.').waitFor();
  });

  it('have a command-line equivalent that replaces the password of the smart host', async () => {
    const secret = join(root, 'password');
    writeFileSync(secret, 'second secret\n');
    const args = ['routes', 'set-password', '*', '--password-file', secret, '--reason', 'rotation'];
    await promisify(execFile)(process.execPath, [PROGRAM, ...args, '--config', gateway.settingsFile]);
    await gateway.admin.mutate('system.restart', { process: 'send', reason: 'closes its open connections' });
    await sendMailTo('eve@partner.example');
    await until(() => listRelayLogins().at(-1) === '\0gateway\0second secret', WAIT_MS, gateway.output);
  });

  it('switch the smart host to OAuth, which needs verified TLS and its own secret', async () => {
    const clientId = '00001111-aaaa-2222-bbbb-3333cccc4444';
    const signInUrl = `https://127.0.0.1:${await freePort()}`;
    await page.goto(`${gateway.webUrl}/mail-flow/routes`);
    await press('Edit smart host');
    await dialog.getByLabel('Authentication').selectOption('google');
    await dialog.getByText('Service account key (JSON)').waitFor();
    await dialog.getByLabel('Authentication').selectOption('entra');
    await field('Username').fill('gateway@example.org');
    await field('Directory (tenant) ID').fill('example.org');
    await field('Application (client) ID').fill(clientId);
    await assertRejectedAt(
      dialog.getByLabel('TLS', { exact: true }),
      'OAuth needs TLS with a verified certificate',
    );
    await dialog.getByLabel('TLS', { exact: true }).selectOption('verified');
    await dialog.locator('summary').click();
    await field('Sign-in URL').fill(signInUrl);
    await dialog.getByLabel('Client secret', { exact: true }).fill('a-client-secret');
    await checkPage('smart-host-oauth');
    await saveAndExpect('gateway@example.org (OAuth)');
    const route = readSettingsFile().send.routes.at(-1);
    assert.deepEqual(route.oauth, { provider: 'entra', tenant: 'example.org', clientId, signInUrl });
    assert.equal(readFileSync(storedPasswordFile(gateway.layout.root, route), 'utf8'), 'a-client-secret');
  });

  it('drain the gateway and ask systemd for a reboot', async () => {
    await page.goto(`${gateway.webUrl}/system/machines`);
    await press('Reboot');
    await field('Reason').fill('new kernel');
    await checkPage('reboot');
    assert.ok(!existsSync(systemctlCallsFile));
    await dialog.getByRole('button', { name: 'Reboot' }).click();
    await page.getByText('test-gateway is rebooting.').waitFor();
    assert.equal(
      readFileSync(systemctlCallsFile, 'utf8'),
      'start --no-block --job-mode=replace-irreversibly reboot.target\n',
    );
    await assert.rejects(sendMailTo('eve@partner.example'), /421/);
    await checkPage('machines');
  });
});
