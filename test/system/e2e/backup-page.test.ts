/**
 * Backups in a real browser: setup with a generated key, a manual backup and its status on the overview; and the
 * support bundle.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { text } from 'node:stream/consumers';
import { after, before, describe, it } from 'node:test';
import type { Page } from 'playwright-core';
import { type PageStage, pageStage } from './page-stage.ts';

describe('the backup page', () => {
  let stage: PageStage;
  let page: Page;
  before(async () => {
    stage = await pageStage();
    ({ page } = stage);
    await stage.signIn();
  });
  after(() => stage?.dispose());

  async function savedBy(name: string): Promise<{ name: string; content: string }> {
    const saving = page.waitForEvent('download');
    await page.getByRole('button', { name }).click();
    const file = await saving;
    return { name: file.suggestedFilename(), content: await text(await file.createReadStream()) };
  }

  it('is linked from the overview and generates a key that age accepts', async () => {
    await page.getByText('Backups are not configured').waitFor();
    await page.getByRole('link', { name: 'Plan and history' }).click();
    await page.getByRole('button', { name: 'Set up backups' }).click();
    const { content } = await savedBy('Generate key in browser');
    const publicKey = execFileSync('age-keygen', ['-y'], { input: content, encoding: 'utf8' }).trim();
    await page.getByText('Your browser has saved the private key').waitFor();
    assert.equal(await page.getByLabel('Public keys').inputValue(), publicKey);
    await page.getByLabel('S3 storage').check();
    await page.getByLabel('URL, including bucket').fill('https://s3.example/bucket');
    await page.getByLabel('Access key ID').fill('AKIAEXAMPLE');
    await page.getByLabel('Secret key').first().fill('secret');
    await page.getByLabel('Reason').fill('first plan');
    await stage.accessible('backup plan');
    await stage.shot('backup plan');
    const save = page.getByRole('button', { name: 'Save', exact: true });
    await page.getByLabel('Public keys').fill(content);
    await save.click();
    await page.getByText('This is a private key, so it was not sent.').waitFor();
    await page.getByLabel('Public keys').fill(publicKey);
    await save.click();
    await page.getByText('sealgate restore https://s3.example/bucket').waitFor();
    await page.getByText('No backup has passed its restore test yet').waitFor();
  });

  it('makes a backup with a reason, and shows its verification here and on the overview', async () => {
    await page.getByRole('button', { name: 'Back up now' }).click();
    await page.getByLabel('Reason').fill('before the move');
    await page.getByRole('button', { name: 'Start' }).click();
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    await page.getByRole('button', { name: 'List backups', exact: true }).click();
    await page.getByText('.tar.gz.age').waitFor();
    assert.equal((await savedBy('Download bundle')).name, 'sealgate-support.zip');
    await stage.check('backup');
    await stage.readableInDark('backup');
    await page.goto(stage.web.url);
    await page.getByText('A test signature with a restored private key succeeded.').waitFor();
    await stage.shot('backup overview');
    const names = stage.web.state.commands.map(({ name }) => name).filter((name) => name.includes('backup'));
    assert.deepEqual(names, ['set backup plan', 'start backup']);
  });
});
