/**
 * The mailbox pages in a browser, in light and dark mode, at widths from 320 pixels: no serious axe findings, no
 * horizontal overflow, messages shown at full height, and no script execution from a hostile message.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { Page } from 'playwright-core';
import { type TestBrowser, testBrowser } from '#test/support/e2e/browser.ts';
import { accessible, fitsWidth, readableInDark } from '#test/support/e2e/page-checks.ts';
import {
  type MailboxStage,
  mailboxStage,
  PASSWORD,
} from '#test/support/node/partners/webmail/mailbox-stage.ts';

const DAY_MS = 86_400_000;
const head = 'From: "Dr. Anna Berg" <anna@example.org>\nTo: mia@client.example\nMIME-Version: 1.0\n';
const rows = Array.from({ length: 40 }, (_, i) => `<tr><td>Deadline ${i}</td><td>8 January</td></tr>`);
const office = `<style>td{color:#333}</style><p>Dear Mia,</p><table width="900" border="1">${rows.join('')}</table>`;
const HOSTILE =
  '<script>parent.document.title="taken"</script><img src=x onerror="parent.document.title=\'taken\'">' +
  '<style>*{position:fixed;min-height:100vh}</style><a href="javascript:top.document.title=1">x</a><p>words</p>';

const ACCOUNT_PATHS = ['account', 'account/second', 'account/app', 'account/delete', 'password'];

describe('a mailbox in a browser', () => {
  let stage: MailboxStage;
  let browser: TestBrowser;
  let page: Page;
  const names: string[] = [];
  before(async () => {
    stage = await mailboxStage();
    const file = `--x\nContent-Type: image/png; name="A long name of a picture that somebody has sent.png"\n\nx\n`;
    const mails = [
      `Subject: A subject that is longer than any telephone is wide, as people write them\nContent-Type: text/html\n\n${office}`,
      `Subject: Plain\nContent-Type: multipart/mixed; boundary=x\n\n--x\n\nHello\n\n> quoted\n${file}${file}--x--`,
      `Subject: Hostile\nContent-Type: text/html\n\n${HOSTILE}`,
    ];
    for (const [i, mail] of mails.entries()) {
      const times = { atMs: Date.now() - i * DAY_MS, expiresAtMs: Date.now() + 5 * DAY_MS };
      names.push(await stage.put(`${head}${mail}\n`, times));
    }
    browser = await testBrowser();
    page = await browser.context.newPage();
    await page.goto(stage.url);
    await page.fill('#address', 'mia@client.example');
    await page.fill('#password', 'green piano over seven hills');
    await page.click('main button[type=submit]');
    await page.waitForURL(/inbox/);
  });
  after(async () => {
    await browser.dispose();
    await stage.close();
  });

  it('is accessible at a width of 320 pixels, in light and dark mode', async () => {
    const messagePaths = names.map((name) => `letters/${name}`);
    const parts = [`${messagePaths[0]}/delete`, `${messagePaths[0]}/pdf`];
    for (const path of ['inbox', 'sent', ...messagePaths, ...parts, ...ACCOUNT_PATHS]) {
      await page.setViewportSize({ width: 320, height: 700 });
      await page.goto(`${stage.url}/${path}`);
      await fitsWidth(page, path);
      await accessible(page, path);
      await readableInDark(page, path);
    }
  });

  it("shows an invitation in the reader's time zone, and also in the event's zone if that differs", async (t) => {
    const context = await browser.newContext({ timezoneId: 'Europe/Berlin' });
    t.after(() => context.close());
    await context.addCookies(await browser.context.cookies());
    const reader = await context.newPage();
    async function readTime(start: string): Promise<string> {
      const event = `BEGIN:VEVENT\nSUMMARY:Check-up\n${start}\nDURATION:PT30M\nEND:VEVENT`;
      const calendar = `Content-Type: text/calendar\n\nBEGIN:VCALENDAR\n${event}\nEND:VCALENDAR\n`;
      await reader.goto(`${stage.url}/letters/${await stage.put(`${head}Subject: Check-up\n${calendar}`)}`);
      return (await reader.locator('.event dd').last().innerText()).trim();
    }
    assert.match(await readTime('DTSTART:20270112T090000Z'), /12 January 2027.*10:00\W+10:30 CET$/);
    assert.match(await readTime('DTSTART;TZID=Europe/Berlin:20270712T100000'), /10:00\W+10:30 CEST$/);
    assert.match(
      await readTime('DTSTART;TZID=America/New_York:20270112T200000'),
      /13 January 2027.*02:00\W+02:30 CET\n.*12 January 2027.*20:00\W+20:30 \(America\/New_York, UTC-05:00\)$/,
    );
  });

  it('shows a message at full height', async () => {
    await page.goto(`${stage.url}/letters/${names[0]}`);
    await page.waitForFunction('document.querySelector("iframe").offsetHeight > 1000');
    const inner = 'document.querySelector("iframe").contentDocument.documentElement';
    assert.equal(await page.evaluate(`${inner}.scrollHeight > ${inner}.clientHeight + 1`), false);
  });

  it('keeps the aspect ratio of images on a phone', async () => {
    const svg = '<svg xmlns="http://www.w3.org/2000/svg" width="900" height="600"/>';
    const sizes = [
      'width=900 height=600 style="width:9.375in;height:6.25in"',
      'style="width:900px;height:600px!important"',
      'style="height:600px"',
      'style="height:40px"',
      'width=300 height=2',
    ];
    const html = sizes.map((size) => `<p><img ${size} src="data:image/svg+xml;base64,${btoa(svg)}"></p>`);
    const name = await stage.put(`${head}Subject: Pictures\nContent-Type: text/html\n\n${html.join('\n')}\n`);
    await page.setViewportSize({ width: 360, height: 700 });
    await page.goto(`${stage.url}/letters/${name}`);
    const pictures = await page.frameLocator('iframe').locator('img').all();
    const boxes = await Promise.all(pictures.map((picture) => picture.boundingBox()));
    assert.deepEqual(
      boxes.map((box) => (box!.width / box!.height).toFixed(1)),
      ['1.5', '1.5', '1.5', '1.5', '150.0'],
    );
    assert.ok(boxes.every((box) => box!.width <= 360));
    assert.equal(boxes[3]?.height, 40);
  });

  it('runs no code from a message', async () => {
    await page.goto(`${stage.url}/letters/${names[2]}`);
    await page.frameLocator('iframe').getByText('words').waitFor();
    assert.match(await page.title(), /^Hostile/);
  });

  it('is opened with a passkey after the password', async () => {
    const url = stage.url.replace('127.0.0.1', 'localhost'); // Passkeys need a host name.
    const signIn = async (): Promise<void> => {
      await page.goto(url);
      await page.fill('#address', 'mia@client.example');
      await page.fill('#password', 'green piano over seven hills');
      await page.click('main button[type=submit]');
    };
    const devices = await browser.context.newCDPSession(page);
    await devices.send('WebAuthn.enable');
    await devices.send('WebAuthn.addVirtualAuthenticator', {
      options: { protocol: 'ctap2', transport: 'internal', automaticPresenceSimulation: true },
    });
    await signIn();
    await page.waitForURL(/inbox/);
    await page.goto(`${url}/account/second`);
    await page.getByLabel('Your password').fill(PASSWORD);
    await page.getByRole('button', { name: 'Continue' }).click();
    await page.getByRole('button', { name: 'Add a passkey' }).press('Enter');
    await page.getByRole('heading', { name: 'Recovery codes' }).waitFor();
    await accessible(page, 'recovery codes');
    await page.goto(`${url}/account`);
    await page.getByRole('button', { name: 'Sign out', exact: true }).click();
    await page.waitForURL(/signed-out/);
    await signIn();
    await page.waitForURL(/second/);
    await accessible(page, 'second step');
    await fitsWidth(page, 'second step');
    await page.locator('form[data-passkey] button').press('Enter');
    await page.waitForURL(/inbox/);
  });
});
