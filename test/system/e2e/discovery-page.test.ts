/**
 * Domain key discovery in a real browser.
 *
 * @story
 */
import { after, before, describe, it } from 'node:test';
import type { Page } from 'playwright-core';
import { type PageStage, pageStage } from './page-stage.ts';

describe('the domain key discovery page', () => {
  let stage: PageStage;
  let page: Page;
  before(async () => {
    stage = await pageStage();
    ({ page } = stage);
    await stage.signIn();
    await page.goto(`${stage.web.url}/certificates/discovery`);
  });
  after(() => stage?.dispose());

  async function confirm(name: string): Promise<void> {
    await page.getByRole('button', { name, exact: true }).click();
    await page.getByLabel('Reason').fill('agreed by phone');
    await page.getByRole('dialog').getByRole('button', { name, exact: true }).click();
    await page.getByLabel('Reason').waitFor({ state: 'detached' });
  }

  it("approves a partner's new signing key", async () => {
    await page.getByText('New signing key, pending review').waitFor();
    await page.getByRole('button', { name: 'Check' }).click();
    await page.getByText('HTTPS: the current statement').waitFor();
    await stage.check('domain key discovery');
    await stage.readableInDark('domain key discovery');
    const oldKey = page.getByText(`Signing key:${' a1a1'.repeat(16)}`);
    const details = page.getByRole('row', { name: 'pending review' }).getByRole('button').first();
    const domain = (await details.textContent()) ?? '';
    await details.click();
    await oldKey.waitFor();
    await page.keyboard.press('Escape');
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    await confirm('Approve');
    await page.getByRole('button', { name: domain }).click();
    await page.getByRole('dialog').getByText('Signing key:').waitFor();
    await oldKey.waitFor({ state: 'detached' });
  });

  it("shows the result of looking up a partner's domain", async () => {
    await page.reload();
    await page.getByLabel("Partner's domain").fill('partner.example');
    await page.getByRole('button', { name: 'Look up now' }).click();
    await page.getByText('DNSSEC: no DNS record').waitFor();
  });

  it('saves the domains to discover', async () => {
    await page.getByLabel('Only these domains').fill('partner.example');
    await confirm('Save');
    await page.getByRole('button', { name: 'Save' }).first().waitFor({ state: 'detached' });
  });

  it('publishes a domain and shows its DNS records', async () => {
    await confirm('Publish');
    await page.getByRole('dialog').getByText('_mail-domain-key.example.net.').waitFor();
    await stage.check('domain key records');
  });
});
