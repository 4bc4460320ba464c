/**
 * A law firm's client on a phone: from the notification to the text by each sign-in method, in Chromium and in Firefox.
 * Then a reply, a forgotten password, and a PDF with linked files.
 *
 * Screenshots go to SEALGATE_TEST_SCREENSHOTS when it is set.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import type { Page } from 'playwright-core';
import { readDownload, type TestBrowser, testBrowser } from '#test/support/e2e/browser.ts';
import { type Firefox, startFirefox } from '#test/support/e2e/firefox.ts';
import { type LawFirm, lawFirm } from '#test/support/e2e/law-firm.ts';
import { accessible, fitsWidth, readableInDark } from '#test/support/e2e/page-checks.ts';
import type { CapturedMail } from '#test/support/gateway/mail-catcher.ts';
import { extractPdfPassword, extractText } from '#test/support/gateway/pdf-partner.ts';
import { until } from '#test/support/gateway/until.ts';
import { alice } from '#test/support/gateway/webmail-stage.ts';
import { type SmsProviderMock, startSmsProvider } from '#test/support/sms/provider.ts';

const SCREENSHOTS = process.env.SEALGATE_TEST_SCREENSHOTS;
const PHONE = { width: 360, height: 740 };
const TAPS_MAX = 4;
const PAGE_BYTES_MAX = 75_000;
const WAIT_MS = 60_000;
const CHOSEN_PASSWORD = 'green piano over seven hills';
/** One client for each sign-in method. */
const NAMES = ['mia', 'leo', 'ida'];
const TEXT = 'Please read clause seven.';
const LINK_PAGE = 'Secure message from Alice Example';

/** The page and everything that it loads, uncompressed. */
const PAGE_BYTES = `['navigation', 'resource'].flatMap((type) => performance.getEntriesByType(type))
  .reduce((sum, { decodedBodySize }) => sum + decodedBodySize, 0)`;
const TEXT_TOP = `[...document.querySelectorAll('main *')]
  .findLast((one) => one.textContent.includes('${TEXT}')).getBoundingClientRect().top`;

/** What both browsers can do. `inspect` makes the checks that only one of them can. */
type Browser = Pick<Firefox, 'goto' | 'evaluate' | 'waitFor' | 'tap' | 'type'> & {
  inspect?(name: string): Promise<void>;
};

function chromiumOn(page: Page): Browser {
  const inspected = new Set<string>();
  const save = async (name: string): Promise<void> => {
    if (SCREENSHOTS) await page.screenshot({ path: join(SCREENSHOTS, `${name}.png`), fullPage: true });
  };
  return {
    goto: async (url) => void (await page.goto(url)),
    evaluate: (expression) => page.evaluate(expression),
    waitFor: (expression) =>
      until(
        () =>
          page.evaluate<boolean>(`document.readyState === 'complete' && ${expression}`).catch(() => false),
        WAIT_MS,
        () => `never true at ${page.url()}: ${expression}`,
      ),
    tap: (selector, hasText = '') => page.locator(selector, { hasText }).first().tap(),
    type: (selector, text) => page.fill(selector, text),
    async inspect(name) {
      if (inspected.has(name)) return;
      inspected.add(name);
      await fitsWidth(page, name);
      await accessible(page, name);
      await save(name);
      await readableInDark(page, name, () => save(`${name}-dark`));
    },
  };
}

describe("a law firm's client", () => {
  let sms: SmsProviderMock;
  let chromium: TestBrowser;
  let firefox: Firefox | undefined;
  let firm: LawFirm;
  let page: Page;
  let browser: Browser;
  let taps = 0;

  before(async () => {
    [sms, chromium] = await Promise.all([startSmsProvider(), testBrowser()]);
    page = await (await chromium.newContext({ viewport: PHONE, locale: 'en-GB', hasTouch: true })).newPage();
    browser = chromiumOn(page);
    firm = await lawFirm(page, sms);
  });
  after(() => Promise.all([firefox?.dispose(), chromium?.dispose(), firm?.gateway.remove(), sms?.stop()]));

  async function tap(label: string): Promise<void> {
    taps += 1;
    await browser.tap('a, button', label);
  }

  /** A field that does not have the focus costs a tap. */
  async function type(field: string, text: string): Promise<void> {
    const hasFocus = `new Promise(requestAnimationFrame).then(() => document.activeElement.matches('${field}'))`;
    if (!(await browser.evaluate(hasFocus))) taps += 1;
    await browser.type(field, text);
  }

  async function expectHeading(heading: string, name: string): Promise<void> {
    await browser.waitFor(`document.querySelector('h1').textContent.includes(${JSON.stringify(heading)})`);
    assert.equal(await browser.evaluate('document.querySelector("header img").alt'), 'Harper Lane LLP', name);
    const bytes = await browser.evaluate<number>(PAGE_BYTES);
    assert.ok(bytes > 0 && bytes < PAGE_BYTES_MAX, `${name} has ${bytes} bytes`);
    await browser.inspect?.(name);
  }

  async function open(email: CapturedMail, name: string, button: string): Promise<void> {
    await browser.goto(firm.display(email));
    await browser.inspect?.(name);
    taps = 0;
    await tap(button);
  }

  async function expectMessagePage(subject: string): Promise<void> {
    await expectHeading(subject, `message-${subject}`);
    assert.ok(taps <= TAPS_MAX, `${taps} taps`);
    assert.ok((await browser.evaluate<number>(TEXT_TOP)) < PHONE.height / 2, 'the text starts too far down');
  }

  /** Returns the notice to the sender. */
  async function receive(client: string, subject: string, name: string): Promise<CapturedMail> {
    const notification = firm.nextEmail(client, /^Alice Example has sent you/);
    const id = await firm.send({ to: [client], subject, body: TEXT });
    await open(await notification, `notification-${name}`, 'Read message');
    await expectHeading(LINK_PAGE, `sign-in-${name}`);
    return firm.waitForNotice(id);
  }

  async function replacePassword(dictated: string): Promise<void> {
    assert.match(dictated, /^\d{5} \d{5}$/);
    assert.equal(await browser.evaluate('document.querySelector("#password").inputMode'), 'numeric');
    await type('#password', dictated);
    await tap('Open message');
    await expectHeading('Choose a password', 'choose-password');
    assert.equal(await browser.evaluate('document.querySelector("#password").minLength'), 12);
    await type('#password', CHOSEN_PASSWORD);
    await type('#again', CHOSEN_PASSWORD);
    await tap('Set password');
  }

  async function enterCode(code: () => Promise<string>, name: string): Promise<void> {
    await expectHeading('Enter your code', name);
    await browser.goto(await browser.evaluate('location.href')); // Phones reload a page when the user returns from another app.
    await type('#code', await code());
    await tap('Open message');
  }

  const extractDigits = (text: string): string =>
    /\b\d{4,5} \d{4,5}\b(?! \d)/.exec(text)?.[0] ?? assert.fail(text);

  const METHODS = {
    async 'a password given by phone'(client: string) {
      await replacePassword(extractDigits(extractText(await receive(client, 'Lease', 'password'))));
      await expectMessagePage('Lease');
    },
    async 'a code by SMS'(client: string) {
      await receive(client, 'Will {sms=+41 79 123 45 67}', 'sms');
      await tap('Send me a code by SMS');
      await enterCode(async () => /\d{8}/.exec(sms.messages.at(-1)?.text ?? '')?.[0] ?? '', 'code-sms');
      await expectMessagePage('Will');
    },
    async 'a code by email'(client: string) {
      await receive(client, 'Appointment', 'email');
      const email = firm.nextEmail(client, /code/);
      await tap('Send me a code by email');
      await enterCode(async () => extractDigits(extractText(await email)), 'code-email');
      await expectMessagePage('Appointment');
    },
  };

  async function reply(client: string): Promise<void> {
    await tap('Reply');
    await expectHeading('Reply', 'reply');
    await type('textarea', 'I agree.');
    await browser.tap('#reply button[type=submit]', 'Send');
    await expectHeading('Your message', 'sent');
    const received = await firm.gateway.arrival(alice, ({ sender }) => sender === client);
    assert.match(extractText(received), /^I agree\./);
  }

  for (const [i, [method, signIn]] of Object.entries(METHODS).entries()) {
    it(`opens a message with ${method}, and replies`, async () => {
      await page.context().clearCookies();
      await signIn(`${NAMES[i]}@client.example`);
      await reply(`${NAMES[i]}@client.example`);
    });
  }

  it('gets a new password from the sender after forgetting the old one', async () => {
    await receive(`${NAMES[0]}@client.example`, 'Lease renewal', 'shared-device');
    const link = page.url();
    await tap('Forgot password?');
    await expectHeading('Forgot your password?', 'forgot');
    const request = firm.nextEmail(alice, /new password/);
    await tap('Request a new password');
    await expectHeading('Thank you', 'forgot-requested');

    await open(await request, 'reset-request', 'Issue a new password');
    await expectHeading('New password', 'reset');
    const issued = firm.nextEmail(alice, /^New password/);
    await tap('Issue a new password');
    const password = extractDigits(extractText(await issued));
    await until(
      async () => (await (await fetch(link)).text()).includes('inputmode="numeric"'),
      WAIT_MS,
      firm.gateway.output,
    );
    await browser.goto(link);
    taps = 1;
    await replacePassword(password);
    await expectMessagePage('Lease renewal');
  });

  it("reads a PDF message, saves its large file and replies, all with the PDF's password", async () => {
    const client = 'pia@client.example';
    const file = `${'x'.repeat(70)}\r\n`.repeat(20_000);
    const id = await firm.send({
      to: [client],
      subject: 'Survey',
      headers: 'MIME-Version: 1.0\r\nContent-Type: multipart/mixed; boundary=m\r\n',
      body: `--m\r\n\r\n${TEXT}\r\n--m\r\nContent-Disposition: attachment; filename=survey.csv\r\n\r\n${file}\r\n--m--`,
    });
    const password = extractPdfPassword(await firm.waitForNotice(id), client);
    await open(await firm.waitForPdfMessage(client, id), 'carrier', 'Open in browser');
    await expectHeading(LINK_PAGE, 'sign-in-pdf');
    await type('#password', password);
    await tap('Open message');
    await expectMessagePage('Survey');
    const [download] = await Promise.all([
      page.waitForEvent('download'),
      page.getByRole('link', { name: 'Save: survey.csv' }).tap(),
    ]);
    assert.equal(String(await readDownload(download)), file);
    await reply(client);
  });

  for (const [i, [method, signIn]] of Object.entries(METHODS).entries()) {
    it(`opens a message with ${method} in Firefox`, async () => {
      firefox ??= await startFirefox(PHONE);
      browser = firefox;
      await signIn(`${NAMES[i]}@partner.example`);
    });
  }
});
