/**
 * The key server's search page in a browser, in light and dark mode, at widths from 320 pixels.
 *
 * Screenshots go to SEALGATE_TEST_SCREENSHOTS when it is set.
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import type { Page } from 'playwright-core';
import { readCertificate } from '#node/formats/crypto/x509/certificate.ts';
import { readDownload, type TestBrowser, testBrowser } from '#test/support/e2e/browser.ts';
import { accessible, fitsWidth, readableInDark } from '#test/support/e2e/page-checks.ts';
import {
  ALICE,
  type PublishedUsers,
  publishedUsers,
} from '#test/support/node/partners/key-server/published-users.ts';
import {
  type RunningKeyServer,
  runningKeyServer,
} from '#test/support/node/partners/key-server/running-key-server.ts';

const SCREENSHOTS = process.env.SEALGATE_TEST_SCREENSHOTS;
const SEARCHES = {
  start: ['', 'Search'],
  found: [`?address=${ALICE}`, 'Keys for alice@example.org'],
  none: ['?address=nobody@example.org', 'No key was found for nobody@example.org'],
  wrong: ['?address=%3Cb%3Ealice%3C/b%3E', 'Please enter a complete email address'],
} as const;

let users: PublishedUsers;
let server: RunningKeyServer;
let browser: TestBrowser;
let page: Page;
before(async () => {
  users = await publishedUsers();
  server = await runningKeyServer(users.keys);
  browser = await testBrowser();
  page = await browser.context.newPage();
});
after(async () => {
  await browser?.dispose();
  await server?.stop();
  await users?.gateway.stop();
});

describe('the search page', () => {
  it('is accessible in light and dark mode, at widths from 320 pixels', async () => {
    await page.setViewportSize({ width: 320, height: 800 });
    for (const [name, [query, expectedText]] of Object.entries(SEARCHES)) {
      await page.goto(`${server.url}/${query}`);
      await page.getByText(expectedText).first().waitFor();
      await accessible(page, name);
      await readableInDark(page, name);
      await fitsWidth(page, name);
      if (SCREENSHOTS) await page.screenshot({ path: join(SCREENSHOTS, `keys-${name}.png`), fullPage: true });
    }
  });

  it('finds a user through the form and offers the files', async () => {
    await page.goto(server.url);
    await page.getByLabel('Email address').fill(ALICE);
    await page.keyboard.press('Enter');
    const downloadKey = async (link: string): Promise<Buffer> => {
      const [download] = await Promise.all([page.waitForEvent('download'), page.getByText(link).click()]);
      assert.match(download.suggestedFilename(), /^alice@example\.org\.(cer|p7b|asc)$/);
      return readDownload(download);
    };
    const { certificates } = (await users.keys.findByAddress({ address: ALICE })) ?? assert.fail();
    assert.deepEqual(await downloadKey('Download certificate'), Buffer.from(certificates[0]?.der ?? []));
    assert.doesNotThrow(() => readCertificate(certificates[0]?.der ?? Buffer.alloc(0)));
    assert.match((await downloadKey('Download key')).toString(), /^-----BEGIN PGP PUBLIC KEY BLOCK-----/);
    assert.ok((await downloadKey('with certificate chain')).length > 1000);
  });

  it("uses the browser's language, or the selected one", async () => {
    const german = await fetch(server.url, { headers: { 'accept-language': 'de-AT,en;q=0.5' } });
    assert.match(await german.text(), /<html lang="de">/);
    assert.match(await (await fetch(`${server.url}/?language=nl`)).text(), /<html lang="nl">/);
  });
});
