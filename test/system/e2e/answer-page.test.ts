/**
 * Alice mistypes addresses under the setup wizard's rules, and answers on her phone.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, it } from 'node:test';
import type { Page } from 'playwright-core';
import { ruleChoicesSchema, ruleSetFromChoices } from '#domain/policy/templates/rule-set-choices.ts';
import { type TestBrowser, testBrowser } from '#test/support/e2e/browser.ts';
import { accessible, fitsWidth, readableInDark } from '#test/support/e2e/page-checks.ts';
import { type CapturedMail, decodeQuotedPrintable } from '#test/support/gateway/mail-catcher.ts';
import { until } from '#test/support/gateway/until.ts';
import { alice, type WebmailStage, webmailStage } from '#test/support/gateway/webmail-stage.ts';

const PHONE = { width: 360, height: 740 };
const WAIT_MS = 120_000;
const SCREENSHOTS = process.env.SEALGATE_TEST_SCREENSHOTS;

let stage: WebmailStage;
let browser: TestBrowser;
let page: Page;

const toText = ({ text }: CapturedMail): string =>
  Buffer.from(decodeQuotedPrintable(text), 'latin1').toString();
const waitUntil = (condition: () => Promise<boolean>) => until(condition, WAIT_MS, stage.gateway.output);
const hasMail = (address: string): boolean =>
  stage.gateway.delivered.some(({ recipients }) => recipients.includes(address));
const readPage = (): Promise<string> => page.getByRole('main').innerText();
const getAnswerButtons = () => page.getByRole('main').getByRole('button');

const findHeld = async (address: string) =>
  (await stage.gateway.admin.query('queue.held')).find(({ recipients }) => recipients.includes(address));

const countAnswers = async (): Promise<number> =>
  JSON.stringify(await stage.gateway.admin.query('audit.events', {})).match(/"kind":"QuestionAnswered"/g)
    ?.length ?? 0;

async function checkPage(name: string): Promise<void> {
  const capture = async (suffix: string): Promise<void> => {
    if (SCREENSHOTS)
      await page.screenshot({ path: join(SCREENSHOTS, `answer ${name}${suffix}.png`), fullPage: true });
  };
  await capture('');
  await fitsWidth(page, name);
  await accessible(page, name);
  await readableInDark(page, name, () => capture(' dark'));
}

/** Sends a protected message, shows the email about it, and returns its links. */
async function sendAndOpenEmail(to: readonly string[], subject: string): Promise<string[]> {
  await stage.send({ to, subject: `[secure] ${subject}` });
  const email = await stage.gateway.arrival(
    alice,
    (mail) => toText(mail).includes(subject) && toText(mail).includes('/confirm/'),
  );
  await page.goto('about:blank');
  await page.setContent(/<!doctype html.*<\/html>/is.exec(toText(email))![0]);
  const links = await page.locator('a[href*="/confirm/"]').all();
  return Promise.all(
    links.map(async (link) => stage.url + new URL((await link.getAttribute('href'))!).pathname),
  );
}

async function reloadUntil(link: string, text: RegExp): Promise<void> {
  await waitUntil(async () => {
    await page.goto(link);
    return text.test(await readPage());
  });
}

before(async () => {
  stage = await webmailStage();
  const { admin } = stage.gateway;
  const book = ruleSetFromChoices(ruleChoicesSchema.parse({ checkRecipients: 'look-alike' }));
  const { version } = await admin.query('policy.state');
  await admin.mutate('policy.saveDraft', { book, version });
  await admin.mutate('policy.publish', { version: version + 1, reason: 'test' });
  await stage.setWebmailPolicy({ senderControl: false });
  browser = await testBrowser();
  page = await browser.context.newPage();
  await page.setViewportSize(PHONE);
});

after(async () => {
  await browser?.dispose();
  await stage?.gateway.remove();
});

it('asks about a typo, changes nothing when the link is opened, and sends to the address as typed', async () => {
  const typo = 'anna.berg@gmial.com';
  const [link = ''] = await sendAndOpenEmail([typo], 'Discharge letter');
  assert.match(await page.locator('body').innerText(), /Did you mean anna\.berg@gmail\.com\?/);
  await checkPage('email');

  await fetch(link, { method: 'HEAD' });
  const { headers } = await fetch(`${link}?do=send`);
  assert.deepEqual(
    [headers.get('cache-control'), headers.get('referrer-policy')],
    ['no-store', 'no-referrer'],
  );
  assert.equal((await fetch(link.replace('/confirm/', '/recall/'))).status, 404);
  assert.equal((await stage.visitor().post(link, { do: 'expired' })).status, 400);
  await page.goto(link);
  assert.deepEqual(await getAnswerButtons().allInnerTexts(), ['Don’t send', `Send to ${typo}`]);
  await checkPage('question');
  assert.equal(await countAnswers(), 0);
  assert.ok(!hasMail(typo));

  await page.getByRole('button', { name: `Send to ${typo}` }).click();
  await page.getByText('You confirmed the address as you typed it.').waitFor();
  await checkPage('confirmed');
  await stage.gateway.arrival(typo);
  await reloadUntil(link, /has been delivered to anna\.berg@gmial\.com/);
  assert.equal(await countAnswers(), 1);
  assert.ok(!hasMail('anna.berg@gmail.com'));
  assert.ok(!stage.gateway.output().includes(link.slice(-40)));

  await stage.send({ to: [typo], subject: '{recall} Discharge letter' });
  await reloadUntil(link, /has been recalled/);
  assert.doesNotMatch(await readPage(), /Check again/);
});

it('deletes the copy after "Don’t send" without scripts, and ignores a second answer from another tab', async () => {
  const typo = 'ben.adler@hotmial.com';
  const [link = ''] = await sendAndOpenEmail([typo], 'Lab results');
  await page.goto(link);
  const context = await browser.newContext({ viewport: PHONE, locale: 'de-DE', javaScriptEnabled: false });
  const otherTab = await context.newPage();
  await otherTab.goto(link);
  if (SCREENSHOTS)
    await otherTab.screenshot({ path: join(SCREENSHOTS, 'answer question de.png'), fullPage: true });
  await otherTab.getByRole('button', { name: 'Nicht senden' }).click();
  await otherTab
    .getByText('erneut an die richtige Adresse')
    .and(otherTab.getByText('E-Mail-Programm'))
    .waitFor();
  await context.close();

  await page.getByRole('button', { name: `Send to ${typo}` }).click();
  await page.getByRole('alert').waitFor();
  assert.match(await readPage(), /changed nothing.*You chose not to send/s);
  await reloadUntil(link, /was not delivered to ben\.adler@hotmial\.com/);
  await checkPage('discarded');
  assert.equal(await findHeld(typo), undefined);
  assert.ok(!hasMail(typo));
});

it('says so if an operator has deleted or released the message', async () => {
  const { admin } = stage.gateway;
  const actions = [
    [
      'cleo@gmial.com',
      (holdId: string) => admin.mutate('queue.drop', { holdId, reason: 'test' }),
      /was not delivered/,
    ],
    [
      'dora@gmial.com',
      (holdId: string) => admin.mutate('queue.release', { holdId, pastRule: true, reason: 'test' }),
      /has been delivered/,
    ],
  ] as const;
  for (const [typo, act, result] of actions) {
    const [link = ''] = await sendAndOpenEmail([typo], `Referral for ${typo[0]}`);
    await waitUntil(async () => (await findHeld(typo)) !== undefined);
    await act((await findHeld(typo))!.holdId);
    await reloadUntil(link, result);
    assert.match(await readPage(), /no longer waits for this answer/);
    assert.equal(await getAnswerButtons().count(), 0);
  }
});

it('does not send a message that Alice has recalled while it waited', async () => {
  const typo = 'emil@gmial.com';
  const [link = ''] = await sendAndOpenEmail([typo], 'X-ray');
  await stage.send({ to: [typo], subject: '{recall}' });
  await reloadUntil(link, /has been recalled/);
  await waitUntil(async () => (await findHeld(typo)) === undefined);
  assert.equal(await getAnswerButtons().count(), 0);
  assert.match(await (await stage.visitor().post(link, { do: 'send' })).text(), /changed nothing/);
  assert.ok(!hasMail(typo));
});

it('keeps a typo waiting after its long list has been confirmed', async () => {
  const typo = 'fritz@gmial.com';
  const list = Array.from({ length: 25 }, (_, i) => `member${i}@group${i}.example`);
  const links = await sendAndOpenEmail([...list, typo], 'Support group');
  assert.equal(links.length, 2);
  await checkPage('email with two questions');
  await page.goto(links[0]!);
  await checkPage('list');
  await page.getByRole('button', { name: 'Send with visible addresses' }).click();
  await page.getByText('may see each other').waitFor();
  await reloadUntil(links[0]!, /Not sent so far\s+1\s.*another question/s);
  await checkPage('list confirmed');
  assert.ok(!hasMail(typo));
});
