/**
 * A new user's first minute, in a real browser with a complete gateway: start it, sign in with the printed password,
 * send a sample, see it leave encrypted, read it as the recipient, reply, and see the reply arrive decrypted.
 *
 * Screenshots go to SEALGATE_TEST_SCREENSHOTS when it is set.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import type { Page } from 'playwright-core';
import { type TestBrowser, testBrowser } from '../../support/e2e/browser.ts';
import { builtPage } from '../../support/e2e/built-page.ts';
import { runTryOut, type TryOut } from '../../support/e2e/demo-gateway.ts';
import { fitsWidth } from '../../support/e2e/look.ts';
import { submit } from '../../support/gateway/submit.ts';
import { navigate, watchCalls } from './routes.ts';

const SCREENSHOTS = process.env.SEALGATE_TEST_SCREENSHOTS;
const PHONE = { width: 360, height: 740 };
const SECRET = 'Only you can read them';

describe('the first minute', () => {
  let gateway: TryOut;
  let browser: TestBrowser;
  let page: Page;
  const complaints: string[] = [];

  before(async () => {
    builtPage();
    gateway = await runTryOut();
    browser = await testBrowser();
    page = await browser.context.newPage();
    await watchCalls(page);
    page.on('pageerror', (error) => complaints.push(error.message));
    page.on('request', (request) => {
      if (!request.url().startsWith(gateway.webUrl) && !request.url().startsWith('data:')) {
        complaints.push(`asked elsewhere: ${request.url()}`);
      }
    });
  });
  after(async () => {
    await browser?.dispose();
    await gateway?.remove();
  });

  /** Omits transient notifications. Phone screenshots cover only the viewport. */
  async function shot(name: string): Promise<void> {
    if (!SCREENSHOTS) return;
    const notes = page.locator('.mantine-Notification-closeButton');
    while ((await notes.count()) > 0) await notes.first().click();
    await page.locator('.mantine-Notification-root').first().waitFor({ state: 'detached' });
    const fullPage = page.viewportSize()?.width !== PHONE.width;
    await page.screenshot({ path: join(SCREENSHOTS, `${name}.png`), fullPage });
  }

  const row = (text: string | RegExp) => page.locator('tbody tr').filter({ hasText: text });
  const source = () =>
    page
      .getByLabel('Source')
      .textContent()
      .then((text) => text ?? '');

  it('prints the address of the admin UI and its password', async () => {
    const output = gateway.output();
    assert.ok(output.includes(`Admin page   ${gateway.webUrl}/`), output);
    const password = /password (\S+) \(shown only now\)/.exec(output)?.[1] ?? '';
    await page.goto(gateway.webUrl);
    await page.locator('input[autocomplete=username]').fill('admin');
    await page.locator('input[autocomplete=current-password]').fill(password);
    await page.getByRole('button', { name: 'Sign in' }).click();
    await page.getByRole('link', { name: 'Demo mailbox', exact: true }).click();
    await page.getByText('Nothing sent yet').waitFor();
  });

  it('shows the sample as it was sent, encrypted, and as the recipient reads it', async () => {
    await page.getByRole('button', { name: 'Send with S/MIME' }).click();
    await row('S/MIME, encrypted').click();
    await page.getByText('External user’s view').waitFor();
    await page.getByText('Arrived encrypted and was decrypted').waitFor();
    await page.getByText('The signature is valid').waitFor();
    await page.getByText('Signed by alice@example.org').waitFor();
    await page.getByText(SECRET).waitFor();
    const text = await source();
    assert.match(text, /application\/pkcs7-mime; smime-type=enveloped-data/);
    assert.ok(!text.includes(SECRET));
    await shot('try-out-sent');
  });

  it('receives an encrypted reply, and decrypts and verifies it', async () => {
    await page.getByRole('button', { name: 'Send encrypted reply' }).click();
    await row('Re: Laboratory results').getByText('decrypted and verified').click();
    await page.getByText('Status shown to the recipient').waitFor();
    await page.getByRole('status').getByText('Valid signature of the sender: bob@partner.example').waitFor();
    const text = await source();
    assert.match(text, /This reply is signed and encrypted, too/);
    assert.match(text, /^X-Sealgate-Status: .*status=decrypted-verified/ms);
    await shot('try-out-answer');
  });

  it('does the same with OpenPGP', async () => {
    await page.getByRole('button', { name: 'Send with OpenPGP' }).click();
    await row('OpenPGP, encrypted').click();
    await page.getByText('Signed by alice@example.org').waitFor();
    await page.getByText(SECRET).waitFor();
    assert.ok(!(await source()).includes(SECRET));
    await page.getByRole('button', { name: 'Send encrypted reply' }).click();
    await row(/bob\+pgp@partner\.example\s*alice/).click();
    await page
      .getByRole('status')
      .getByText('Valid signature of the sender: bob+pgp@partner.example')
      .waitFor();
  });

  it('counts these messages on the overview', async () => {
    await page.getByRole('link', { name: 'Overview', exact: true }).click();
    await page.reload();
    await page.getByRole('link', { name: /^Outgoing encrypted 100% 2 of 2/ }).waitFor();
    await page.getByRole('region', { name: 'Incoming mail' }).getByText('OpenPGP 1').waitFor();
    await page.getByText('No backups are scheduled.').waitFor();
    assert.equal(await page.getByText('Messages are missing').count(), 0);
    await page.getByRole('link', { name: 'Demo mailbox', exact: true }).click();
  });

  it('shows a message from any mail client, and bounces one that cannot be protected', async () => {
    const mail =
      'From: Carol <carol@example.org>\r\nTo: stranger@elsewhere.example\r\nSubject: Plans\r\n' +
      'Message-ID: <plans@example.org>\r\nMIME-Version: 1.0\r\nContent-Type: text/plain\r\n\r\nsecret plans\r\n';
    await submit(gateway.insidePort, {
      from: 'carol@example.org',
      to: ['stranger@elsewhere.example'],
      mail,
    });
    await row('carol@example.org').first().click();
    await page.getByText('Recipient’s view').waitFor();
    assert.ok(!(await source()).includes('secret plans'), 'nothing left in clear');
  });

  it('shows the trace of each message', async () => {
    await page.getByRole('link', { name: 'Message tracking', exact: true }).click();
    await page.getByText('bob@partner.example').first().waitFor();
    await shot('try-out-mails');
    await page.getByRole('cell', { name: 'bob@partner.example' }).last().click();
    await page.getByRole('dialog').getByText('S/MIME').first().waitFor();
    await shot('try-out-mail');
  });

  it('fits a phone with real messages, certificates and events', async () => {
    await page.setViewportSize(PHONE);
    for (const path of ['/', '/certificates', '/mails', '/log', '/mailbox']) {
      await navigate(page, path);
      await fitsWidth(page, path);
    }
    await row('S/MIME, encrypted').click();
    await page.getByText(SECRET).waitFor();
    await fitsWidth(page, 'an open message');
    await shot('try-out-phone');
  });

  it('makes no requests to any other machine', () => {
    assert.deepEqual(complaints, []);
  });
});
