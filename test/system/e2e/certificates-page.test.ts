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
    const cells = page.getByRole('row', { name: 'gateway.example.org' }).getByRole('cell');
    await cells.first().waitFor();
    assert.deepEqual((await cells.allTextContents()).slice(1, 4), [
      'gateway.example.org',
      'S/MIME certificate',
      '',
    ]);
    web.state.certificates.delete(server.id);
  });

  it('warns of a certificate that expires in nine days, and sorts on the server', async () => {
    const usable = [...web.state.certificates.values()].find((row) => row.usable && row.kind === 'partner')!;
    const soon = {
      id: `smime/${'6e'.repeat(32)}`,
      addresses: ['soon@partner.example'],
      notAfterMs: Date.now() + 9 * 86_400_000,
    };
    web.state.certificates.set(soon.id, { ...usable, ...soon });
    await page.reload();
    const badge = page.getByRole('row', { name: 'soon@partner.example' }).getByText('expires in 9 days');
    assert.equal(await badge.getAttribute('data-tone'), 'warn');
    await stage.check('certificates');
    await stage.readableInDark('certificates');
    const sorted = page.waitForResponse(
      (response) => response.ok() && /"order":"issuer/.test(response.request().postData() ?? ''),
    );
    await page.getByRole('button', { name: 'Issuer' }).click();
    await sorted;
  });

  it('exports a selection, and reports which of its rows could not be distrusted', async () => {
    await page.getByRole('checkbox', { name: 'soon@partner.example' }).check();
    await page.getByRole('checkbox', { name: 'petra@partner.example' }).first().check();
    const selection = page.getByRole('region', { name: 'Selection' });
    const download = page.waitForEvent('download');
    await selection.getByRole('button', { name: 'Export' }).click();
    assert.equal((await download).suggestedFilename(), 'certificates.pem');
    await selection.getByRole('button', { name: 'Distrust' }).click();
    await page.getByRole('dialog').getByText('6e6e 6e6e').waitFor();
    const before = new Map(web.state.certificates);
    web.state.certificates.delete(`smime/${'6e'.repeat(32)}`);
    await stage.confirm('Distrust');
    await page.getByText(/^1 of 2 done\. soon@partner\.example/).waitFor();
    for (const id of web.state.certificates.keys()) web.state.certificates.set(id, before.get(id)!);
  });

  it('lists what needs an operator first, and folds away what renews itself', async () => {
    await page.goto(`${web.url}/certificates/ending`);
    await page
      .getByRole('table', { name: 'Needs your attention' })
      .getByRole('link', { name: /^Replace: / })
      .waitFor();
    const automatic = page.getByRole('table', { name: 'Renewed automatically' });
    assert.equal(await automatic.count(), 0);
    await page.getByRole('button', { name: 'Renewed automatically' }).click();
    await automatic.waitFor();
    assert.equal(await automatic.locator('[data-tone=warn]').count(), 0);
    await stage.check('expiring');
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
    await page.getByRole('combobox', { name: 'Profile' }).selectOption({ label: 'Post-quantum' });
    await page.getByRole('combobox', { name: 'Signature format' }).selectOption({ label: 'opaque-signed' });
    await page.getByLabel('Reason').fill('their new gateway');
    await accessible('algorithms');
    await shot('algorithms');
    await page.getByRole('dialog').getByRole('button', { name: 'Save' }).click();
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    assert.equal(web.state.commands.at(-1)?.name, 'profile post-quantum');
  });

  it('shows a new certificate next to the one in use, and takes the decision there', async () => {
    await page.goto(`${web.url}/certificates`);
    await page.getByRole('link', { name: 'Review now' }).click();
    await page.getByRole('table', { name: 'Unknown CAs seen in signed mail' }).waitFor();
    await page.getByRole('button', { name: 'petra@partner.example' }).click();
    await page.getByRole('dialog').getByText('5f5f 5f5f 5f5f').waitFor();
    await stage.check('conflict');
    await page.keyboard.press('Escape');
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    await shot('conflicts');
    await page.setViewportSize(PHONE);
    await stage.fitsWidth('conflicts');
    await page.setViewportSize(DESK);
    await page
      .getByRole('row', { name: 'lea@liberty.example' })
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

  it('causes no browser errors but the one failed decision', () => {
    assert.deepEqual(stage.complaints, [
      'Failed to load resource: the server responded with a status of 404 (Not Found)',
    ]);
  });
});
