/**
 * Every portal page in a browser, in light and dark mode, at widths from 320 pixels: no serious axe findings, no
 * horizontal overflow, and small and fast (WCAG 2.2 AA).
 *
 * Screenshots go to SEALGATE_TEST_SCREENSHOTS when it is set.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { gzipSync } from 'node:zlib';
import type { Page } from 'playwright-core';
import type {
  LinkState,
  PasswordResult,
  PortalBackend,
  SessionView,
  SignInResult,
} from '#node/partners/portal/backend/port.ts';
import { type TestBrowser, testBrowser } from '#test/support/e2e/browser.ts';
import { accessible, fitsWidth, readableInDark } from '#test/support/e2e/page-checks.ts';
import {
  type DemoPortal,
  demoBranding,
  demoPortal,
  MESSAGE_KEY,
  valid,
} from '#test/support/node/partners/portal/demo-portal.ts';

const SCREENSHOTS = process.env.SEALGATE_TEST_SCREENSHOTS;
const NARROW = { width: 320, height: 700 };
const GZIP_BYTES_MAX = 150 * 1024;

const reply: LinkState = {
  kind: 'reply',
  branding: demoBranding,
  language: 'en',
  sender: 'doctor@clinic.example',
  username: 'patient@mail.example (PDF)',
  isNumeric: false,
  codeMethods: [],
  charactersMin: 12,
  chosenAtMs: null,
};
const invitation: LinkState = { ...reply, kind: 'invitation' };
let linkState: LinkState = reply;
let signInResult: SignInResult = { kind: 'wrong' };
let passwordResult: PasswordResult = { kind: 'registered' };
let view: SessionView = { ...valid, language: 'en' };

const backend: PortalBackend = {
  open: async () => linkState,
  signIn: async () => signInResult,
  resume: async () => null,
  sendCode: async () => ({ kind: 'unavailable' }),
  signInWithCode: async () => signInResult,
  askSender: async () => ({ kind: 'asked' }),
  confirm: async () => signInResult,
  register: async () => passwordResult,
  view: async ({ session }) => (session === '' ? { kind: 'ended' } : view),
  changePassword: async () => passwordResult,
  setLanguage: async () => {},
  listReplies: async () => [{ atMs: 1_770_000_000_000, attachments: 2, sizeBytes: 2_000_000 }],
  signOut: async () => ({ kind: 'ended' }),
  submit: async () => ({ kind: 'sent' }),
};

let portal: DemoPortal;
let browser: TestBrowser;
let page: Page;

before(async () => {
  portal = await demoPortal(backend);
  browser = await testBrowser();
  page = await browser.context.newPage();
});
after(async () => {
  await browser?.dispose();
  await portal?.dispose();
});

const openPath = async (path: string): Promise<void> => void (await page.goto(`${portal.url}/${path}`));

async function setSessionCookie(value: string): Promise<void> {
  await browser.context.addCookies([{ name: `sealgate-portal-${MESSAGE_KEY}`, value, url: portal.url }]);
}

async function choosePassword(path: string, result: PasswordResult): Promise<void> {
  passwordResult = result;
  if (path !== 'password') linkState = invitation;
  await openPath(path);
  await page.locator('#password').fill('seven green boats');
  await page.locator('#again').fill('seven green boats');
  await page.locator('main button[type=submit]').first().click();
}

async function signIn(result: SignInResult): Promise<void> {
  signInResult = result;
  await openPath('answer/link');
  await page.getByLabel('Password').fill('x');
  await page.getByRole('button', { name: 'Continue' }).click();
}

/** How to open each page, and a heading or text that it must then show. */
const PAGES: readonly { name: string; open(): Promise<void>; shows: string }[] = [
  { name: 'sign-in', open: () => openPath('answer/link'), shows: 'Reply securely' },
  { name: 'wrong', open: () => signIn({ kind: 'wrong' }), shows: 'Incorrect password' },
  { name: 'locked', open: () => signIn({ kind: 'locked', waitMs: 90_000 }), shows: 'Too many incorrect' },
  { name: 'code', open: () => signIn({ kind: 'code', pending: 'token' }), shows: 'Enter your code' },
  {
    name: 'wrong-code',
    async open() {
      await signIn({ kind: 'code', pending: 'token' });
      signInResult = { kind: 'wrong' };
      await page.getByLabel('Code').fill('1234 5678');
      await page.getByRole('button', { name: 'Continue' }).click();
    },
    shows: 'Incorrect code',
  },
  { name: 'no-desk', open: () => signIn({ kind: 'unavailable' }), shows: 'Temporarily unavailable' },
  {
    name: 'unknown',
    async open() {
      linkState = { kind: 'unknown' };
      await openPath('answer/link');
    },
    shows: 'This link does not work',
  },
  {
    name: 'expired',
    async open() {
      linkState = { kind: 'expired', branding: demoBranding, language: 'en' };
      await openPath('answer/link');
    },
    shows: 'has expired',
  },
  {
    name: 'invitation',
    async open() {
      linkState = invitation;
      await openPath('register/link');
    },
    shows: 'Choose a password',
  },
  {
    name: 'refused',
    open: () => choosePassword('register/link', { kind: 'refused', problem: 'too-simple' }),
    shows: 'too easy to guess',
  },
  {
    name: 'registered',
    open: () => choosePassword('register/link', { kind: 'registered' }),
    shows: 'Thank you',
  },
  {
    name: 'used',
    open: () => choosePassword('register/link', { kind: 'used' }),
    shows: 'has already been chosen',
  },
  {
    name: 'reply',
    open: () => signIn({ kind: 'signed-in', session: 'good', messageKey: MESSAGE_KEY }),
    shows: 'Your reply',
  },
  {
    name: 'empty',
    async open() {
      await openPath('reply');
      await page.getByRole('button', { name: 'Send' }).click();
    },
    shows: 'Please write a message',
  },
  {
    name: 'sent',
    async open() {
      await openPath('reply');
      await page.getByLabel('Message').fill('Better, thank you.');
      await page.getByLabel('Attachments').setInputFiles({
        name: 'a.txt',
        mimeType: 'text/plain',
        buffer: Buffer.from('x'),
      });
      await page.getByRole('button', { name: 'Send' }).click();
    },
    shows: 'is on its way',
  },
  { name: 'earlier', open: () => openPath('earlier'), shows: '2 attachments' },
  {
    name: 'password',
    open: () => openPath('password'),
    shows: 'New PDFs will open',
  },
  {
    name: 'changed',
    open: () => choosePassword('password', { kind: 'registered' }),
    shows: 'Your password has been changed',
  },
  {
    name: 'signed-out',
    async open() {
      await setSessionCookie('good');
      await openPath('reply');
      await page.getByRole('button', { name: 'Sign out' }).click();
    },
    shows: 'You are signed out',
  },
  {
    name: 'ended',
    async open() {
      view = { kind: 'ended' };
      await setSessionCookie('old');
      await openPath('reply');
    },
    shows: 'You were signed out',
  },
];

describe('the portal pages', () => {
  it('are accessible in light and dark mode, at widths from 320 pixels', async () => {
    await page.setViewportSize(NARROW);
    await setSessionCookie('good');
    view = {
      ...valid,
      language: 'en',
      subject: 'Your results, with a ReallyLongWordThatDoesNotFitAnywhereAtAll',
    };
    for (const { name, open, shows } of PAGES) {
      linkState = reply;
      await open();
      await page.getByText(shows).first().waitFor();
      await fitsWidth(page, name);
      await accessible(page, name);
      await readableInDark(page, name);
      if (SCREENSHOTS) {
        await page.screenshot({ path: join(SCREENSHOTS, `portal-${name}.png`), fullPage: true });
      }
    }
  });

  it('have a title, one main heading and a language, and take the keyboard focus', async () => {
    view = { ...valid, language: 'fr' };
    await setSessionCookie('good');
    await openPath('reply');
    assert.equal(await page.locator('html').getAttribute('lang'), 'fr');
    assert.equal(await page.locator('h1').count(), 1);
    assert.match(await page.title(), /Klinik <Süd>/);
    await page.keyboard.press('Tab');
    const focused = await page.evaluate('document.activeElement !== document.body');
    assert.ok(focused, 'Tab moves the focus into the page');
  });

  it('are small, including everything they load', async () => {
    const bytes: number[] = [];
    page.on('response', (response) => {
      void response.body().then(
        (body) => bytes.push(gzipSync(body).length),
        () => {},
      );
    });
    await page.goto(`${portal.url}/reply`, { waitUntil: 'networkidle' });
    const sum = bytes.reduce((total, byte) => total + byte, 0);
    assert.ok(bytes.length >= 4 && sum < GZIP_BYTES_MAX, `${bytes.length} responses, ${sum} bytes`);
  });
});
