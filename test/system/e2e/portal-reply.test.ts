/**
 * Writing a portal reply in a browser: files added one at a time, drafts tied to one message and one session, and local
 * times; and the same form without JavaScript.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, beforeEach, describe, it } from 'node:test';
import type { BrowserContext, Page } from 'playwright-core';
import type { PortalBackend, SessionView, Submission } from '#node/partners/portal/backend/port.ts';
import { type TestBrowser, testBrowser } from '#test/support/e2e/browser.ts';
import {
  type DemoPortal,
  demoBranding,
  demoPortal,
  valid,
} from '#test/support/node/partners/portal/demo-portal.ts';

const MESSAGE_KEYS = ['letter-to-alice-', 'letter-to-bertha'] as const;
type Valid = Extract<SessionView, { kind: 'valid' }>;

/** Keyed by cookie value. */
const sessions = new Map<string, Valid>();
let submissions: Submission[] = [];

function createSession(messageKey: string, name: string): void {
  const view: Valid = {
    ...valid,
    messageKey,
    name,
    session: name,
    language: 'en',
    to: [`${messageKey}@clinic.example`],
  };
  sessions.set(name, view);
}

const backend: PortalBackend = {
  open: async () => ({
    kind: 'reply',
    branding: demoBranding,
    language: 'en',
    sender: '',
    username: '',
    isNumeric: false,
    codeMethods: [],
    charactersMin: 12,
    chosenAtMs: null,
  }),
  signIn: async () => ({ kind: 'wrong' }),
  resume: async () => null,
  sendCode: async () => ({ kind: 'unavailable' }),
  signInWithCode: async () => ({ kind: 'wrong' }),
  askSender: async () => ({ kind: 'asked' }),
  confirm: async () => ({ kind: 'wrong' }),
  register: async () => ({ kind: 'registered' }),
  view: async ({ session }) => sessions.get(session) ?? { kind: 'ended' },
  changePassword: async () => ({ kind: 'registered' }),
  setLanguage: async () => {},
  listReplies: async () => [],
  signOut: async ({ session }) => {
    sessions.delete(session);
    return { kind: 'ended' };
  },
  submit: async (submission) => {
    submissions.push(submission);
    return { kind: 'sent' };
  },
};

let portal: DemoPortal;
let browser: TestBrowser;
let page: Page;

before(async () => {
  portal = await demoPortal(backend, { filesMax: 4, attachmentsBytesMax: 100_000 });
  browser = await testBrowser();
  page = await browser.context.newPage();
});
after(async () => {
  await browser?.dispose();
  await portal?.dispose();
});
beforeEach(() => {
  submissions = [];
});

async function signIn(
  messageKey: string,
  name: string,
  context: BrowserContext = browser.context,
): Promise<void> {
  createSession(messageKey, name);
  await context.addCookies([{ name: `sealgate-portal-${messageKey}`, value: name, url: portal.url }]);
}
const replyUrl = (messageKey: string): string => `${portal.url}/letter/${messageKey}/reply`;
const textFile = (name: string) => ({ name, mimeType: 'text/plain', buffer: Buffer.from(name) });

describe('a reply in a browser', () => {
  it('adds files one at a time, as on a phone, and removes one again', async () => {
    await signIn(MESSAGE_KEYS[0], 'files');
    await page.goto(replyUrl(MESSAGE_KEYS[0]));
    for (const name of ['one.txt', 'two.txt', 'three.txt']) {
      await page.getByLabel('Attachments').setInputFiles(textFile(name));
    }
    assert.equal(await page.locator('#chosen li').count(), 3);
    await page.getByRole('button', { name: 'Remove two.txt' }).click();
    await page.getByRole('button', { name: 'Send' }).click();
    await page.getByText('is on its way').first().waitFor();
    assert.equal(submissions[0]?.attachments, 2);
  });

  it('keeps a draft only for its own message and only for the session', async () => {
    const [alice, bertha] = MESSAGE_KEYS;
    await signIn(alice, 'first');
    await signIn(bertha, 'second');
    const readText = async (messageKey: string): Promise<string> => {
      await page.goto(replyUrl(messageKey));
      return page.getByLabel('Message').inputValue();
    };
    await page.goto(replyUrl(alice));
    await page.getByLabel('Message').fill('For Alice only.\nTruly.');
    assert.equal(await readText(bertha), '');
    assert.equal(await readText(alice), 'For Alice only.\nTruly.');
    await signIn(alice, 'the next person');
    assert.equal(await readText(alice), '');
    await page.getByLabel('Message').fill('Before the sign-out.');
    await page.getByRole('button', { name: 'Sign out' }).click();
    await page.getByText('You are signed out').waitFor();
    assert.equal(await page.evaluate('Object.values(sessionStorage).join()'), '');
    await page.goBack();
    await page.getByText('You were signed out').waitFor();
  });

  it("offers the PDF's link when the session has ended, and sends the text afterwards", async () => {
    await page.goto(`${portal.url}/answer/the-link`);
    await signIn(MESSAGE_KEYS[0], 'idle');
    await page.goto(replyUrl(MESSAGE_KEYS[0]));
    await page.getByLabel('Message').fill('After a long break.');
    sessions.delete('idle');
    await page.getByRole('button', { name: 'Send' }).click();
    const link = page.getByRole('link', { name: 'Sign in again' });
    const [tab] = await Promise.all([browser.context.waitForEvent('page'), link.click()]);
    await tab.waitForURL(/\/answer\/the-link$/);
    await signIn(MESSAGE_KEYS[0], 'back');
    await Promise.all([
      tab.waitForEvent('close'),
      tab.evaluate(`location.assign('${replyUrl(MESSAGE_KEYS[0])}')`),
    ]);
    await page.getByText('You are signed in again').waitFor();
    await page.getByRole('button', { name: 'Try again' }).click();
    await page.getByText('is on its way').first().waitFor();
    assert.equal(submissions.length, 1);
  });

  it('says that a text is too long, and keeps it', async () => {
    await signIn(MESSAGE_KEYS[0], 'long');
    await page.goto(replyUrl(MESSAGE_KEYS[0]));
    const long = 'word '.repeat(60_000);
    await page.getByLabel('Message').fill(long);
    await page.getByRole('button', { name: 'Send' }).click();
    await page.getByText('Your text is too long').waitFor();
    assert.equal((await page.getByLabel('Message').inputValue()).length, long.length);
  });

  it("shows times in the reader's time zone, and names the zone", async () => {
    const context = await browser.newContext({ timezoneId: 'Asia/Tokyo' });
    await signIn(MESSAGE_KEYS[0], 'far away', context);
    const tokyoPage = await context.newPage();
    await tokyoPage.goto(replyUrl(MESSAGE_KEYS[0]));
    assert.match((await tokyoPage.locator('time').textContent()) ?? '', /2 February 2026.* 11:40.*GMT\+9/);
    await context.close();
  });

  it('works without JavaScript: several files, text preserved after an error, times in UTC', async () => {
    const context = await browser.newContext({ javaScriptEnabled: false });
    await signIn(MESSAGE_KEYS[0], 'plain', context);
    const plain = await context.newPage();
    await plain.goto(replyUrl(MESSAGE_KEYS[0]));
    assert.match((await plain.locator('time').textContent()) ?? '', /UTC$/);
    const long = 'word '.repeat(60_000);
    await plain.getByLabel('Message').fill(long);
    await plain.getByRole('button', { name: 'Send' }).click();
    await plain.getByText('Your text is too long').waitFor();
    assert.equal((await plain.getByLabel('Message').inputValue()).length, long.length);
    await plain.getByLabel('Message').fill('Short.');
    await plain.getByLabel('Attachments', { exact: true }).setInputFiles(textFile('one.txt'));
    await plain.getByLabel('Attachments 2').setInputFiles(textFile('two.txt'));
    await plain.getByRole('button', { name: 'Send' }).click();
    await plain.getByText('is on its way').first().waitFor();
    assert.equal(submissions[0]?.attachments, 2);
    await context.close();
  });
});
