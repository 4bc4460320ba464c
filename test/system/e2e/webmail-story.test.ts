/**
 * Webmail end to end in a browser, on a phone and on a desktop: the notification with its link, the initial and the
 * chosen password, the message, a reply with photos, and the next message. The gateway and the webmail server are each
 * killed along the way.
 *
 * Screenshots go to SEALGATE_TEST_SCREENSHOTS when it is set.
 */

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import type { Page } from 'playwright-core';
import { type TestBrowser, testBrowser } from '#test/support/e2e/browser.ts';
import { accessible, fitsWidth } from '#test/support/e2e/page-checks.ts';
import type { CapturedMail } from '#test/support/gateway/mail-catcher.ts';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import { alice, type PdfStage, pdfStage } from '#test/support/gateway/pdf-stage.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { until } from '#test/support/gateway/until.ts';
import { type WebmailServer, webmailServer } from '#test/support/gateway/webmail-server.ts';
import { extractMessageLink, extractWebmailPassword } from '#test/support/gateway/webmail-stage.ts';

const SCREENSHOTS = process.env.SEALGATE_TEST_SCREENSHOTS;
const CHOSEN_PASSWORD = 'green piano over seven hills';
const WAIT_MS = 60_000;
const RECIPIENTS = [
  { name: 'phone', address: 'mia@client.example', width: 360, height: 740 },
  { name: 'desktop', address: 'tom@client.example', width: 1280, height: 900 },
] as const;

describe('webmail in a browser', () => {
  let server: WebmailServer;
  let gateway: Gateway;
  let stage: PdfStage;
  let browser: TestBrowser;

  before(async () => {
    server = await webmailServer();
    await server.start();
    gateway = await runGateway();
    stage = pdfStage(gateway);
    await addOurDomain(gateway, 'example.org');
    await server.pairWith(gateway);
    const encrypt = { do: 'encrypt', methods: ['smime', 'webmail'], otherwise: 'back-to-sender' };
    await stage.publish([
      { name: 'incoming', when: { direction: 'incoming' }, passes: [{ actions: [{ do: 'decrypt' }] }] },
      { name: 'partners', when: { direction: 'outgoing' }, passes: [{ actions: [encrypt] }] },
    ] as never);
    browser = await testBrowser();
  });
  after(async () => {
    await browser?.dispose();
    await server?.remove();
    await gateway?.remove();
  });

  /** The link in a new-message notification, rewritten for the local browser. */
  async function readLink(address: string, number: number): Promise<string> {
    const listNotifications = (): CapturedMail[] =>
      gateway.delivered.filter((mail) => mail.recipients.includes(address));
    await until(
      () => listNotifications().length >= number,
      WAIT_MS,
      () => gateway.output(),
    );
    return `${server.url}${extractMessageLink(listNotifications()[number - 1] as CapturedMail)}`;
  }

  const listReplies = (address: string, text: string): CapturedMail[] =>
    gateway.delivered.filter(
      (mail) => mail.recipients.includes(alice) && mail.sender === address && mail.text.includes(text),
    );
  const waitForReply = (address: string, text: string): Promise<void> =>
    until(
      () => listReplies(address, text).length > 0,
      WAIT_MS,
      () => gateway.output() + server.output(),
    );

  for (const { name, address, width, height } of RECIPIENTS) {
    it(`delivers a message, two replies and the next message despite crashes of both servers, on a ${name}`, async () => {
      const context = await browser.newContext({ viewport: { width, height }, locale: 'en-GB' });
      const page = await context.newPage();
      let shots = 0;
      const checkPage = async (pageName: string, tab: Page = page): Promise<void> => {
        shots += 1;
        if (SCREENSHOTS)
          await tab.screenshot({
            path: join(SCREENSHOTS, `${name}-${shots}-${pageName}.png`),
            fullPage: true,
          });
        await accessible(tab, pageName);
        await fitsWidth(tab, pageName);
      };
      const signIn = async (tab: Page, password: string): Promise<void> => {
        await tab.getByLabel('Your email address').fill(address);
        await tab.getByLabel('Password', { exact: true }).fill(password);
        await tab.getByRole('button', { name: 'Sign in' }).click();
      };

      const id = await stage.send({ to: [address], subject: 'The contract', body: 'Clause seven is new.' });
      await page.goto(await readLink(address, 1));
      await checkPage('sign-in');
      await page
        .getByLabel('Password', { exact: true })
        .fill(extractWebmailPassword(await stage.waitForNotice(id)));
      await page.getByRole('button', { name: 'Open message' }).click();
      await page.locator('#again').waitFor();
      await checkPage('own-password');
      await page.locator('#password').fill(CHOSEN_PASSWORD);
      await page.locator('#again').fill(CHOSEN_PASSWORD);
      await page.locator('main button[type=submit]').first().click();
      await page
        .getByText('Clause seven is new.')
        .or(page.getByRole('link', { name: 'The contract' }))
        .first()
        .waitFor();
      await checkPage('after-password');
      await page.goto(await readLink(address, 1));
      await page.getByText('Clause seven is new.').waitFor();
      await checkPage('letter');

      // The gateway is down while the recipient replies.
      await page.getByRole('link', { name: 'Reply', exact: true }).first().click();
      await page.getByRole('textbox', { name: 'Message' }).fill('I agree.\nMia');
      const photo = (file: string) => ({
        name: file,
        mimeType: 'image/jpeg',
        buffer: Buffer.alloc(300_000, file),
      });
      await page
        .getByLabel('Attachments')
        .first()
        .setInputFiles([photo('one.jpg'), photo('two.jpg')]);
      await checkPage('answer');
      await gateway.stop('SIGKILL');
      await page.locator('#reply button[type=submit]').first().click();
      await page.getByText('on its way').first().waitFor();
      await checkPage('on-its-way');
      await gateway.start();
      await waitForReply(address, 'I agree.');

      // The webmail server is down during the second reply.
      await page.goto(await readLink(address, 1));
      await page.getByRole('link', { name: 'Reply', exact: true }).first().click();
      await page.getByRole('textbox', { name: 'Message' }).fill('One more thing.');
      await server.stop('SIGKILL');
      await page.locator('#reply button[type=submit]').first().click();
      await page.getByText('Your message could not be sent.').waitFor();
      assert.equal(await page.getByRole('textbox', { name: 'Message' }).inputValue(), 'One more thing.');
      await server.start();
      await page.locator('#reply button[type=submit]').first().click();
      await page.getByText('You were signed out').first().waitFor();
      assert.equal(await page.getByRole('textbox', { name: 'Message' }).inputValue(), 'One more thing.');
      await checkPage('signed-out-meanwhile');
      const other = await context.newPage();
      await other.goto(server.url);
      await signIn(other, CHOSEN_PASSWORD);
      await other.getByRole('link', { name: 'The contract' }).waitFor();
      await other.close();
      await page.locator('#reply button[type=submit]').first().click();
      await page.waitForURL('**/written/*/sent');
      await waitForReply(address, 'One more thing.');

      await page.getByRole('button', { name: 'Sign out' }).click();
      await page.getByLabel('Your email address').waitFor();
      await stage.send({ to: [address], subject: 'The next letter', body: 'All is signed.' });
      await page.goto(await readLink(address, 2));
      await page.getByLabel('Password', { exact: true }).fill(CHOSEN_PASSWORD);
      await page.getByRole('button', { name: 'Open message' }).click();
      await page.getByText('All is signed.').waitFor();
      await page.goto(`${server.url}/inbox`);
      await page.getByRole('link', { name: 'The contract' }).waitFor();
      assert.equal(await page.getByRole('link', { name: 'The next letter' }).count(), 1);
      await checkPage('inbox');
      for (const text of ['I agree.', 'One more thing.'])
        assert.equal(listReplies(address, text).length, 1, text);
      await context.close();
    });
  }
});
