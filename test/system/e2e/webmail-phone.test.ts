/**
 * Reading a lawyer's message and replying with photos on a phone, in Chromium and in Firefox.
 *
 * Screenshots go to SEALGATE_TEST_SCREENSHOTS when it is set.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import type { Page } from 'playwright-core';
import { type TestBrowser, testBrowser } from '#test/support/e2e/browser.ts';
import { startFirefox } from '#test/support/e2e/firefox.ts';
import { accessible, fitsWidth, readableInDark } from '#test/support/e2e/page-checks.ts';
import {
  ADDRESS,
  type MailboxStage,
  mailboxStage,
  PASSWORD,
} from '#test/support/node/partners/webmail/mailbox-stage.ts';

const SCREENSHOTS = process.env.SEALGATE_TEST_SCREENSHOTS;
const PHONE = { width: 360, height: 740 };

const table = (id: string, cells: readonly string[]): string =>
  `<table id="${id}" border="1" width="640"><tr>${cells.map((text) => `<td width="128">${text}</td>`).join('')}</tr></table>`;
const FEES = table('fees', ['Deposit', '29/01/2027', '£12,500.00', '£0.00', '£12,500.00']);
const MONTHS = table('months', Array<string>(12).fill('£12,500.00'));
const pdfPart = (name: string): string =>
  `--m\nContent-Type: application/pdf\nContent-Disposition: attachment; filename=${name}\n\n%PDF\n`;
const LEASE = `From: Anna Berg <anna@example.org>
To: "Lopez, Mia" <Mia@client.example>
Cc: Tom Reed <tom@example.org>, Leo Lopez <leo@client.example>
Subject: 12 Mill Road: draft lease
MIME-Version: 1.0
Content-Type: multipart/mixed; boundary=m

--m
Content-Type: multipart/related; boundary=r

--r
Content-Type: text/html; charset=utf-8

<p>Dear Ms Lopez,</p>${FEES}<table><tr><td><p id="beside">The rent by month:</p>${MONTHS}</td></tr></table><img src="cid:logo">
--r
Content-Type: image/svg+xml; name=logo.svg
Content-ID: <logo>

<svg xmlns="http://www.w3.org/2000/svg" width="90" height="20"/>
--r--
${pdfPart('Lease.pdf')}${pdfPart('Plan.pdf')}--m--
`;

const INNER = 'document.querySelector("iframe").contentDocument';
const IS_FITTED = 'document.querySelector("iframe").style.height !== ""';
const LAYOUT = `((inner) => ({
  startsInUpperHalf: document.querySelector('iframe').getBoundingClientRect().top < innerHeight / 2,
  overflows: inner.documentElement.scrollWidth > inner.documentElement.clientWidth,
  isCutOff: inner.documentElement.scrollHeight > inner.documentElement.clientHeight + 1,
  showsTotal: inner.getElementById('fees').getBoundingClientRect().right <= inner.documentElement.clientWidth,
  scrollsMonths: (({ scrollWidth, clientWidth }) => scrollWidth > clientWidth)(inner.getElementById('months').parentNode),
  hints: inner.body.innerText.match(/Scroll sideways/g)?.length,
}))(${INNER})`;
const FITTED = {
  startsInUpperHalf: true,
  overflows: false,
  isCutOff: false,
  showsTotal: true,
  scrollsMonths: true,
  hints: 1,
};

/** A JPEG of 2,400 × 1,800 pixels of noise, which is several MB. */
const PHOTO = `(() => {
  const canvas = Object.assign(document.createElement('canvas'), { width: 2400, height: 1800 });
  const pixels = new ImageData(2400, 1800);
  for (let i = 0; i < pixels.data.length; i += 1) pixels.data[i] = i % 4 === 3 ? 255 : (i % 4) * 60 + Math.random() * 90;
  canvas.getContext('2d').putImageData(pixels, 0, 0);
  return canvas.toDataURL('image/jpeg', 1).split(',')[1];
})()`;
/** An Exif segment that says to turn the image clockwise, as in a phone's upright photo. */
const EXIF_ROTATE_CLOCKWISE = Buffer.from(
  'ffe100224578696600004d4d002a00000008000101120003000000010006000000000000',
  'hex',
);

describe('webmail on a phone', () => {
  let stage: MailboxStage;
  let browser: TestBrowser;
  let page: Page;
  let lease: string;

  async function signIn(tab: Page): Promise<void> {
    await tab.fill('#address', ADDRESS.toUpperCase());
    await tab.fill('#password', PASSWORD);
    await tab.press('#password', 'Enter').catch((error) => assert.ok(tab.isClosed(), error));
  }

  async function checkPage(name: string): Promise<void> {
    const save = async (scheme: string): Promise<void> => {
      if (SCREENSHOTS)
        await page.screenshot({ path: join(SCREENSHOTS, `${name}-${scheme}.png`), fullPage: true });
    };
    await fitsWidth(page, name);
    await accessible(page, name);
    await save('light');
    await readableInDark(page, name, () => save('dark'));
  }

  before(async () => {
    stage = await mailboxStage({ timeZone: 'Europe/Berlin', attachmentsBytesMax: 8 * 1024 * 1024 });
    lease = await stage.put(LEASE, { atMs: Date.UTC(2026, 6, 3, 22, 30) });
    browser = await testBrowser();
    page = await browser.context.newPage();
    await page.setViewportSize(PHONE);
    await page.goto(`${stage.url}/letters/${lease}`);
    await signIn(page);
    await page.waitForURL(/letters/);
  });
  after(async () => {
    await browser?.dispose();
    await stage?.close();
  });

  it('starts a message on the first screen, announces its attachments, and makes every column reachable', async () => {
    await page.frameLocator('iframe').getByText('Scroll sideways').waitFor();
    assert.deepEqual(await page.evaluate(LAYOUT), FITTED);
    await page.getByRole('link', { name: '2 attachments' }).waitFor();
    await checkPage('message');
    await page.getByText('Details').click();
    await page.getByText('leo@client.example').waitFor();
    await page.getByText('Images in the text (1)').click();
    await page.getByRole('link', { name: 'Save: logo.svg' }).waitFor();
    await checkPage('message-details');
  });

  it('sends a form once after a double tap', async () => {
    const tab = await browser.context.newPage();
    await tab.goto(`${stage.url}/sign-in?next=letters/${lease}`);
    await tab.fill('#address', ADDRESS);
    await tab.fill('#password', PASSWORD);
    const sent = await tab.evaluate(`(() => {
      const sent = [];
      addEventListener('submit', (event) => {
        sent.push(!event.defaultPrevented);
        event.preventDefault();
      });
      const button = document.getElementById('password').form.querySelector('button[type=submit]');
      const tap = () => button.click();
      tap();
      tap();
      dispatchEvent(new Event('pageshow')); // As after the back button.
      tap();
      return sent;
    })()`);
    assert.deepEqual(sent, [true, false, true], 'only the second of the three taps is ignored');
    await tab.close();
  });

  it('shows the tables at full size again on a wide screen', async () => {
    await page.setViewportSize({ width: 1400, height: 740 });
    await page.waitForFunction(`${INNER}.getElementById('fees').getBoundingClientRect().width === 640`);
    await page.setViewportSize(PHONE);
  });

  it('names who will not receive a reply to all', async () => {
    await page.getByRole('link', { name: 'Reply all' }).click();
    await page.getByText('will not be sent to Leo Lopez <leo@client.example>').waitFor();
    assert.equal(await page.getByLabel('Tom Reed').isChecked(), true);
  });

  it('shows thumbnails, numbers equal names, and reduces photos that are too large', async () => {
    const jpeg = Buffer.from(await page.evaluate<string>(PHOTO), 'base64');
    for (const count of [1, 2, 3]) {
      const buffer = Buffer.concat([
        jpeg.subarray(0, 2),
        EXIF_ROTATE_CLOCKWISE,
        jpeg.subarray(2),
        Buffer.alloc(count),
      ]);
      const [chooser] = await Promise.all([
        page.waitForEvent('filechooser'),
        page.getByText('Add files').click(),
      ]);
      await chooser.setFiles({ name: 'image.jpg', mimeType: 'image/jpeg', buffer });
    }
    await page.locator('#chosen canvas').nth(2).waitFor();
    await page.getByText(/too large.*Select “Reduce the size of photos”/).waitFor();
    await checkPage('photos');
    await page.getByRole('checkbox', { name: 'Reduce the size of photos' }).check();
    await page.locator('#state:empty').waitFor({ state: 'attached' });
  });

  it('links to the sign-in page after the session has ended, and returns to the text', async () => {
    await browser.context.clearCookies();
    await page.getByRole('textbox', { name: 'Message' }).fill('My passport.');
    await page.getByRole('button', { name: 'Send' }).click();
    const link = page.getByRole('link', { name: 'Sign in again' });
    await page.getByRole('button', { name: 'Try again' }).waitFor();
    await checkPage('signed-out');
    const [tab] = await Promise.all([browser.context.waitForEvent('page'), link.click()]);
    await Promise.all([tab.waitForEvent('close'), signIn(tab)]);
    await page.getByText('You are signed in again').waitFor();
    await page.getByRole('button', { name: 'Try again' }).click();
    await page.getByText('was not sent to Leo Lopez').waitFor();
    await checkPage('sent');
  });

  it("sends the reply under the reader's name, with the organisation's time in the quote and the photos upright", async () => {
    const sent = `/letters/s.${/written\/(\w+)/.exec(page.url())?.[1]}`;
    const mail = await (await stage.visitor.get(`${sent}/message.eml`)).text();
    assert.match(
      mail,
      /^From: "Lopez, Mia" <Mia@client\.example>\r\nTo: <anna@example\.org>\r\nCc: <tom@example\.org>\r/,
    );
    assert.match(mail, /My passport\.\s+On 4 July 2026 at 00:30 CEST, Anna Berg/);
    const names = [...mail.matchAll(/filename="?([^"\r]+)/g)].map(([, name]) => name);
    assert.deepEqual(names, ['image.jpg', 'image (2).jpg', 'image (3).jpg']);
    const size = `fetch('${sent}/files/2').then((response) => response.blob()).then(createImageBitmap)
      .then(({ width, height }) => ({ width, height }))`;
    assert.deepEqual(await page.evaluate(size), { width: 1536, height: 2048 });
  });

  it('has the same layout in Firefox', async (context) => {
    const firefox = await startFirefox(PHONE);
    context.after(() => firefox.dispose());
    await firefox.goto(`${stage.url}/letters/${lease}`);
    await firefox.type('#address', ADDRESS);
    await firefox.type('#password', PASSWORD);
    await firefox.tap('main button[type=submit]');
    await firefox.waitFor(
      `${INNER}.getElementById('fees') && ${INNER}.readyState === 'complete' && ${IS_FITTED}`,
    );
    if (SCREENSHOTS) writeFileSync(join(SCREENSHOTS, 'message-firefox.png'), await firefox.screenshot());
    assert.deepEqual(await firefox.evaluate(LAYOUT), FITTED);
    await firefox.tap('a', 'Reply');
    await firefox.waitFor('document.querySelector("[name=to]:checked").value === "anna@example.org"');
  });
});
