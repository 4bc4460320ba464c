/**
 * The webmail page benchmark: the page of a message, as an external user sees it after signing in. Also opens a large
 * mailbox.
 */
import assert from 'node:assert/strict';
import { testBrowser } from '#test/support/e2e/browser.ts';
import { type MailboxStage, mailboxStage } from '#test/support/node/partners/webmail/mailbox-stage.ts';
import { type BenchRow, figureRow, inRounds } from './bench-row.ts';
import { pageFigures } from './page-figures.ts';
import { ROUNDS, scaled } from './scale.ts';
import { elapsedMs } from './stopwatch.ts';

const MESSAGE =
  'From: anna@example.org\nTo: mia@client.example\nSubject: Your case\nContent-Type: text/html\n\n' +
  `<p>Dear Mia,</p>${'<p>The court has set the date for the hearing, and asks for your papers.</p>'.repeat(20)}\n`;

const MESSAGES = scaled(10_000);
const AT_ONCE = 50;

/** Each round is the first request for the inbox in a new session. */
async function largeMailbox(stage: MailboxStage): Promise<BenchRow> {
  for (let n = 0; n < MESSAGES; n += AT_ONCE)
    await Promise.all(Array.from({ length: AT_ONCE }, () => stage.put(MESSAGE)));
  const times = await inRounds(ROUNDS, async () => {
    const visitor = await stage.signIn();
    return elapsedMs(async () => assert.match(await (await visitor.get('/inbox')).text(), /Your case/));
  });
  return figureRow(
    'P28',
    `webmail: a mailbox of ${MESSAGES.toLocaleString('en')} messages opens`,
    'ms',
    times,
  );
}

export async function bench(): Promise<BenchRow[]> {
  const stage = await mailboxStage();
  const browser = await testBrowser();
  try {
    const name = await stage.put(MESSAGE);
    const page = await browser.context.newPage();
    await page.goto(stage.url);
    await page.fill('#address', 'mia@client.example');
    await page.fill('#password', 'green piano over seven hills');
    await page.click('main button[type=submit]');
    await page.waitForURL(/inbox/);
    await page.close();
    const rows = await pageFigures(browser, `${stage.url}/letters/${name}`, 'webmail: message page');
    return [...rows, await largeMailbox(stage)];
  } finally {
    await browser.dispose();
    await stage.close();
  }
}
