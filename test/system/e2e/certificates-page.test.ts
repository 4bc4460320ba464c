/**
 * Keys and certificates in a real browser: importing a password-protected file, changing trust, and exporting.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { Page } from 'playwright-core';
import type { RunningWeb } from '../../support/node/admin/server/running-web.ts';
import { DESK, type PageStage, PHONE, pageStage } from './page-stage.ts';

describe('the keys and certificates page', () => {
  let stage: PageStage;
  let page: Page;
  let web: RunningWeb;
  before(async () => {
    stage = await pageStage();
    ({ page, web } = stage);
    await stage.signIn();
  });
  after(() => stage?.dispose());
  const accessible = (name: string): Promise<void> => stage.accessible(name);
  const shot = (name: string): Promise<void> => stage.shot(name);

  it("asks for a file's password, shows the fingerprints to compare, imports it and reports each entry", async () => {
    await page.goto(`${web.url}/certificates`);
    await page.getByRole('button', { name: 'Import' }).click();
    const file = { name: 'petra.p12', mimeType: 'application/x-pkcs12', buffer: Buffer.from('x') };
    await page.locator('input[type=file]').setInputFiles(file);
    await page.getByLabel('Password for petra.p12').fill('geheim');
    await page.keyboard.press('Enter');
    await page.getByText('1a1a 1a1a').waitFor();
    await accessible('import to compare');
    await shot('import to compare');
    await page.getByLabel('How did you verify them?').fill('by telephone');
    await page.getByRole('button', { name: 'Confirm import' }).click();
    await page.getByText('it names no mail address').waitFor();
    await accessible('import');
    await shot('import');
    await page.keyboard.press('Escape');
  });

  it('omits fields that a certificate does not have', async () => {
    const [any] = web.state.certificates.values();
    const server = {
      id: `smime/${'5e'.repeat(32)}`,
      addresses: [],
      name: 'CN=gateway.example.org',
      usage: [],
    };
    web.state.certificates.set(server.id, { ...any!, ...server });
    await page.goto(`${web.url}/certificates`);
    const line = page.getByRole('link', { name: 'gateway.example.org' });
    assert.match((await line.textContent()) ?? '', /RSA 3072 · until /);
    web.state.certificates.delete(server.id);
  });

  it('changes trust with a reason, and downloads an export', async () => {
    await page.goto(`${web.url}/certificates/openpgp/${'4d'.repeat(20)}`);
    await page.getByRole('button', { name: 'Trust', exact: true }).click();
    await page.getByLabel('Reason').fill('fingerprint compared');
    await page.getByRole('dialog').getByRole('button', { name: 'Trust' }).click();
    await page.getByText('in use').waitFor();
    await page.getByRole('button', { name: 'Export' }).click();
    await page.getByRole('menuitem', { name: 'OpenPGP, ASCII-armoured' }).waitFor();
    await accessible('export menu');
    const download = page.waitForEvent('download');
    await page.getByRole('menuitem', { name: 'OpenPGP, ASCII-armoured' }).click();
    assert.equal((await download).suggestedFilename(), 'c.openpgp-armored');
  });

  it('assigns a key to a whole domain that it does not name', async () => {
    await page.goto(`${web.url}/certificates/openpgp/${'4d'.repeat(20)}`);
    await page.getByRole('button', { name: 'Assign to address or domain' }).click();
    await page.getByLabel('Address, or a domain for all its addresses').fill('partner.example');
    await page.getByLabel('Reason').fill('their gateway opens for all');
    await accessible('assign');
    await page.getByRole('dialog').getByRole('button', { name: 'Save' }).click();
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    const { name, by } = web.state.commands.at(-1) ?? {};
    assert.deepEqual([name, by?.reason], ['assign partner.example', 'their gateway opens for all']);
  });

  it('sets the algorithms and message format for an external user', async () => {
    await page.goto(`${web.url}/certificates/smime/${'1a'.repeat(32)}`);
    await page.getByRole('button', { name: 'Choose algorithms' }).click();
    await page.getByRole('combobox', { name: 'Profile' }).click();
    await page.getByRole('option', { name: 'Post-quantum' }).click();
    await page.getByRole('combobox', { name: 'Signature format' }).click();
    await page.getByRole('option', { name: 'opaque-signed' }).click();
    await page.getByLabel('Reason').fill('their new gateway');
    await accessible('algorithms');
    await shot('algorithms');
    await page.getByRole('dialog').getByRole('button', { name: 'Save' }).click();
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    assert.equal(web.state.commands.at(-1)?.name, 'profile post-quantum');
  });

  it('shows a new certificate next to the one in use, and takes the decision there', async () => {
    await page.goto(`${web.url}/certificates/conflicts`);
    const petra = page.getByRole('region', { name: 'petra@partner.example' });
    await petra.getByText('5f5f 5f5f').waitFor();
    await shot('conflicts');
    await page.setViewportSize(PHONE);
    await stage.fitsWidth('conflicts');
    await page.setViewportSize(DESK);
    await page
      .getByRole('region', { name: 'lea@liberty.example' })
      .getByRole('button', { name: 'Use new key' })
      .click();
    await page.getByLabel('Reason').fill('she read it out to me');
    await page.getByRole('dialog').getByRole('button', { name: 'Trust' }).click();
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    assert.equal(web.state.commands.at(-1)?.name, 'trust trusted');
  });

  it('finds the keys of a former user, and exports those that are hers alone', async () => {
    await page.goto(`${web.url}/certificates`);
    await page.getByRole('link', { name: 'Recover keys' }).click();
    await page.getByLabel('User’s address').fill('anna@example.org');
    await page.keyboard.press('Enter');
    await page.getByText('Decrypts mail for everyone in the domain').waitFor();
    await stage.check('recovery');
    await page.getByRole('button', { name: 'Export 4 keys …' }).click();
    await page.getByLabel('File password').fill('a long password');
    await page.getByLabel('Reason').fill('she has left');
    const download = page.waitForEvent('download');
    await page.getByRole('button', { name: 'Download' }).click();
    assert.equal((await download).suggestedFilename(), 'keys.zip');
  });

  it('causes no browser errors', () => {
    assert.deepEqual(stage.complaints, []);
  });
});
