/** Two persons' consent in a real browser: a request is approved, an export is asked for, and what needs two is chosen. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { Page } from 'playwright-core';
import type { RunningWeb } from '../node/web/running-web.ts';
import { DESK, type PageStage, PHONE, pageStage } from './page-stage.ts';

describe('the page of approvals', () => {
  let stage: PageStage;
  let page: Page;
  let web: RunningWeb;
  before(async () => {
    stage = await pageStage();
    ({ page, web } = stage);
    await stage.signIn();
  });
  after(() => stage?.dispose());

  it('shows what waits, and approves it with a reason', async () => {
    await page.goto(`${web.url}/approvals`);
    await page.getByText('Anna has a new laptop').waitFor();
    await stage.accessible('approvals');
    await stage.shot('approvals');
    await page.setViewportSize(PHONE);
    await stage.fitsWidth('approvals');
    await stage.shot('approvals on a phone');
    await page.setViewportSize(DESK);
    await page.getByRole('button', { name: 'Approve' }).click();
    await page.getByLabel('Why?').fill('he showed me the laptop');
    await page.getByRole('dialog').getByRole('button', { name: 'Approve' }).click();
    await page.getByText('he showed me the laptop').waitFor();
    assert.equal(web.state.commands.at(-1)?.name, 'approve request');
  });

  it('demands two persons, and then an export is asked for without a password', async () => {
    await page.getByLabel('Export a private key').check();
    await page.getByRole('button', { name: 'Save' }).click();
    await page.getByLabel('Why?').fill('rule of the house');
    await page.getByRole('dialog').getByRole('button', { name: 'Save' }).click();
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    assert.deepEqual(web.state.approvals.demandedFor, ['export-private-key']);
    await page.goto(`${web.url}/certificates/smime/${'2b'.repeat(32)}`);
    await page.getByRole('button', { name: 'Export' }).click();
    await page.getByRole('menuitem', { name: /with the private key/ }).click();
    await page.getByText('Two persons have to agree').waitFor();
    await stage.accessible('ask for an export');
    await stage.shot('ask for an export');
    await page.getByLabel('Why?').fill('new laptop');
    await page.getByRole('button', { name: 'Ask for approval' }).click();
    await page.getByText('Another operator has to approve it now').waitFor();
    await page.waitForURL(/approvals$/);
  });

  it('has a page beside it for what ends soon', async () => {
    await page.goto(`${web.url}/certificates`);
    await page.getByRole('link', { name: 'Ending' }).click();
    await page.getByText('Put a new file in its place').waitFor();
    await stage.accessible('ending');
    await stage.shot('ending');
    await page.setViewportSize(PHONE);
    await stage.fitsWidth('ending');
    await stage.shot('ending on a phone');
    await page.setViewportSize(DESK);
  });

  it('has heard no complaint of the browser', () => {
    assert.deepEqual(stage.complaints, []);
  });
});
