/**
 * Erasing an address, exporting the audit log and configuring its time stamps, in a real browser.
 *
 * @story
 */

import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { Page } from 'playwright-core';
import { addSmimeKeys } from '#test/support/node/admin/server/seed.ts';
import { type PageStage, pageStage } from './page-stage.ts';

describe('erasure and the audit log in the admin UI', () => {
  let stage: PageStage;
  let page: Page;
  before(async () => {
    stage = await pageStage();
    ({ page } = stage);
    await stage.signIn();
  });
  after(() => stage?.dispose());

  it('erases an address only after it is typed, and provides the erasure statement', async () => {
    const bob = 'bob@example.org';
    await stage.web.admin.mutate('people.enroll', { address: bob, name: 'Bob' });
    await addSmimeKeys(stage.web, bob);
    const { events } = await stage.web.admin.query<{ events: number }>('erasure.preview', { address: bob });
    assert.ok(events > 0);
    await page.goto(`${stage.web.url}/people/erasure`);
    await page.getByLabel('Address to erase').fill(bob);
    await page.keyboard.press('Enter');
    await page.getByText('can never again decrypt').waitFor();
    await page.getByText(`address and name are removed: ${events}`).waitFor();
    await stage.check('erasure');
    await stage.readableInDark('erasure');
    await page.getByRole('button', { name: 'Erase…' }).click();
    await page.getByLabel('Reason').fill('case 7');
    const eraseButton = page.getByRole('button', { name: 'Erase permanently' });
    assert.equal(await eraseButton.isDisabled(), true);
    await page.getByRole('dialog').getByRole('textbox').last().fill(bob);
    await eraseButton.click();
    const download = page.waitForEvent('download');
    await page.getByRole('button', { name: `Statement for ${bob}` }).click();
    assert.equal((await download).suggestedFilename(), 'erasure.txt');
    assert.partialDeepStrictEqual(await stage.web.admin.query('erasure.list'), [
      { actor: 'operator/admin', reason: 'case 7' },
    ]);
  });

  it('downloads the audit log', async () => {
    await page.goto(`${stage.web.url}/log`);
    await page.getByRole('button', { name: 'Export audit log' }).click();
    const download = page.waitForEvent('download');
    await page.getByRole('dialog').getByRole('button', { name: 'Download' }).click();
    assert.match((await download).suggestedFilename(), /^sealgate-log-.*\.jsonl$/);
    assert.equal(await (await download).failure(), null);
  });

  it('enables time stamps for the audit log', async () => {
    await stage.web.admin.mutate('timeStamps.set', { url: 'https://time.example/tsa', reason: 'test' });
    await page.goto(`${stage.web.url}/certificates/time-stamps`);
    await page.getByRole('button', { name: 'Set frequency' }).click();
    await page.getByLabel('Reason').fill('audit plan');
    await page.getByRole('button', { name: 'Save' }).click();
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    await page.getByText('at most every 1 h').waitFor();
    await stage.screenshot('log stamps');
  });
});
