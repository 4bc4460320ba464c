/**
 * Backups in a real browser: setup with a generated key, a manual backup and its status on the overview; and the
 * support bundle.
 *
 * @story
 */

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { after, before, describe, it } from 'node:test';
import type { Page } from 'playwright-core';
import type { BackupState } from '#node/admin/features/system/backup/backup-types.ts';
import { freePort } from '#test/support/free-port.ts';
import { until } from '#test/support/gateway/until.ts';
import { addSmimeKeys, addUsers } from '#test/support/node/admin/server/seed.ts';
import { type PageStage, pageStage } from './page-stage.ts';

const WAIT_MS = 120_000;

describe('the backup page', () => {
  let stage: PageStage;
  let page: Page;
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-backups-'));
  before(async () => {
    stage = await pageStage({ settings: { fetch: { allowPrivate: ['127.0.0.1'] } } });
    ({ page } = stage);
    await addUsers(stage.web);
    await addSmimeKeys(stage.web);
    await stage.signIn();
  });
  after(async () => {
    await stage?.dispose();
    rmSync(folder, { recursive: true });
  });

  const readBackupState = () => stage.web.admin.query<BackupState>('backups.state');

  async function clickAndDownload(name: string): Promise<{ name: string; content: string }> {
    const saving = page.waitForEvent('download');
    await page.getByRole('button', { name }).click();
    const file = await saving;
    return { name: file.suggestedFilename(), content: await text(await file.createReadStream()) };
  }

  it('sets up backups with a generated key that age accepts, and rejects a private key or an unreachable store', async () => {
    await page.getByText('Backups are not configured').waitFor();
    await page.getByRole('link', { name: 'Plan and history' }).click();
    await page.getByRole('button', { name: 'Set up backups' }).click();
    const { content } = await clickAndDownload('Generate key in browser');
    const publicKey = execFileSync('age-keygen', ['-y'], { input: content, encoding: 'utf8' }).trim();
    await page.getByText('Your browser has saved the private key').waitFor();
    assert.equal(await page.getByLabel('Public keys').inputValue(), publicKey);
    await page.getByLabel('S3 storage').check();
    await page.getByLabel('URL, including bucket').fill(`https://127.0.0.1:${await freePort()}/bucket`);
    await page.getByLabel('Access key ID').fill('AKIAEXAMPLE');
    await page.getByLabel('Secret key').first().fill('secret');
    await page.getByLabel('Reason').fill('first plan');
    await stage.accessible('backup plan');
    await stage.screenshot('backup plan');
    const save = page.getByRole('button', { name: 'Save', exact: true });
    await page.getByLabel('Public keys').fill(content);
    await save.click();
    await page.getByText('This is a private key, so it was not sent.').waitFor();
    await page.getByLabel('Public keys').fill(publicKey);
    await save.click();
    await page.getByText('The S3 store cannot be reached').waitFor();
    await page.getByRole('radio', { name: 'Directory' }).check();
    await page.getByLabel('Directory path').fill(folder);
    await save.click();
    await page.getByText(`sealgate restore ${folder}`).waitFor();
  });

  it('makes a backup with a reason, offers the support bundle, and shows the restore test on the overview', async () => {
    await until(
      async () => (await readBackupState()).lastTested !== null && (await readBackupState()).running === null,
      WAIT_MS,
      () => 'no first backup',
    );
    await page.getByRole('button', { name: 'Back up now' }).click();
    await page.getByLabel('Reason').fill('before the move');
    await page.getByRole('button', { name: 'Start' }).click();
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    await page.getByRole('button', { name: 'List backups', exact: true }).click();
    await page.getByText('.tar.gz.age').first().waitFor();
    assert.match((await clickAndDownload('Download bundle')).name, /^sealgate-support.*\.zip$/);
    await stage.check('backup');
    await stage.readableInDark('backup');
    await page.goto(stage.web.url);
    await page.getByText('A test signature with a restored private key succeeded.').waitFor();
    await stage.screenshot('backup overview');
    assert.partialDeepStrictEqual(await stage.web.changes(), [
      { kind: 'BackupPlanSet', reason: 'first plan' },
      { kind: 'BackupBegun', reason: 'before the move' },
    ]);
  });
});
