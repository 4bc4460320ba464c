/** P25 for webmail: the page of a message, as an external user sees it after signing in. */
import { testBrowser } from '../../support/e2e/browser.ts';
import { mailboxStage } from '../../support/node/partners/webmail/mailbox-stage.ts';
import type { BenchRow } from './bench-row.ts';
import { pageFigures } from './page-figures.ts';

const LETTER =
  'From: anna@example.org\nTo: mia@client.example\nSubject: Your case\nContent-Type: text/html\n\n' +
  `<p>Dear Mia,</p>${'<p>The court has set the date for the hearing, and asks for your papers.</p>'.repeat(20)}\n`;

export async function bench(): Promise<BenchRow[]> {
  const stage = await mailboxStage();
  const browser = await testBrowser();
  try {
    const name = await stage.put(LETTER);
    const page = await browser.context.newPage();
    await page.goto(stage.url);
    await page.fill('#address', 'mia@client.example');
    await page.fill('#password', 'green piano over seven hills');
    await page.click('main button[type=submit]');
    await page.waitForURL(/inbox/);
    await page.close();
    return await pageFigures(browser, `${stage.url}/letters/${name}`, 'webmail: the page of a letter');
  } finally {
    await browser.dispose();
    await stage.close();
  }
}
