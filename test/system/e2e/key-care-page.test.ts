/**
 * Key store maintenance in a real browser: external CAs, owner notifications and CSRs.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { Page } from 'playwright-core';
import { until } from '../../support/gateway/until.ts';
import type { RunningWeb } from '../../support/node/admin/server/running-web.ts';
import { type PageStage, pageStage } from './page-stage.ts';

describe('the key store', () => {
  let stage: PageStage;
  let page: Page;
  let web: RunningWeb;
  before(async () => {
    stage = await pageStage();
    ({ page, web } = stage);
    await stage.signIn();
  });
  after(() => stage?.dispose());

  it('offers a CA that arrived with signed mail, with its fingerprint', async () => {
    await page.goto(`${web.url}/certificates/trusted`);
    const row = page.getByRole('row', { name: 'Verwaltungs-PKI Ausstellende Stelle 7' });
    await row.getByRole('button', { name: 'Trust' }).click();
    await page.getByRole('dialog').getByText('d4d4 d4d4').waitFor();
    await page.getByLabel('Reason').fill('read out by their office');
    await stage.check('trust an authority');
    await page.getByRole('dialog').getByRole('button', { name: 'Trust' }).click();
    await row.waitFor({ state: 'detached' });
    const { name, by } = web.state.commands.at(-1) ?? {};
    assert.deepEqual([name, by?.reason], ['trusted smime/d4d4', 'read out by their office']);
  });

  it('creates a CSR, and shows when the key was last used', async () => {
    const own = [...web.state.certificates.values()].find(
      ({ kind, technology }) => kind === 'own' && technology === 'smime',
    );
    await page.goto(`${web.url}/certificates/${own?.id}`);
    await page.getByText('Last protected message').first().waitFor();
    await stage.check('own certificate');
    await page.getByRole('button', { name: 'Create CSR' }).click();
    await page.getByLabel('Reason').fill('public certificate');
    await stage.check('request by file');
    const download = page.waitForEvent('download');
    await page.getByRole('button', { name: 'Download CSR' }).click();
    assert.equal((await download).suggestedFilename(), `${own?.addresses[0]}.csr`);
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    await page.getByRole('button', { name: 'Install certificate' }).click();
    await page.getByRole('dialog').getByText('Bulk import (ZIP').waitFor();
    await page.keyboard.press('Escape');
  });

  it('disables the notifications to owners', async () => {
    await page.goto(`${web.url}/certificates/ending`);
    await page.getByLabel('Notify owners by email').waitFor();
    await page.getByRole('switch', { name: 'Notify owners by email' }).click();
    await until(
      async () => web.state.commands.at(-1)?.name === 'owner notices false',
      10_000,
      () => `the last one was ${web.state.commands.at(-1)?.name}`,
    );
  });

  it('shows which import was interrupted by a restart', async () => {
    await page.goto(`${web.url}/certificates/import`);
    await page.getByText('1234 files processed').waitFor();
  });

  it('has the option for attached key files on the policy page', async () => {
    await page.goto(`${web.url}/rules`);
    await page.getByRole('tab', { name: 'Settings' }).click();
    await page.getByRole('switch', { name: 'Remove them from the message' }).click();
    await stage.check('rules for all mails');
    await page.getByRole('button', { name: 'Save draft' }).click();
    await page.getByText('There is an unpublished draft').waitFor();
    assert.equal(web.state.draft?.detachKeys, true);
    assert.deepEqual(stage.complaints, []);
  });
});
