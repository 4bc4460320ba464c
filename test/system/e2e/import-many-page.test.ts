/** Importing thousands of keys in a real browser: the file is uploaded in parts, and the report can be saved. */
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { DESK, type PageStage, PHONE, pageStage } from './page-stage.ts';

let stage: PageStage;
before(async () => {
  stage = await pageStage();
  await stage.signIn();
});
after(() => stage?.dispose());

it('shows the fingerprints in a ZIP before importing it, lists rejected entries first, and saves the report', async () => {
  const { page, web } = stage;
  await page.goto(`${web.url}/certificates`);
  await page.getByRole('button', { name: 'Import' }).click();
  await page.getByRole('link', { name: 'Bulk import (ZIP' }).click();
  await page.getByRole('heading', { name: 'Bulk import' }).waitFor();
  const file = { name: 'all.zip', mimeType: 'application/zip', buffer: Buffer.alloc(5 * 1024 * 1024) };
  await page.locator('input[type=file]').first().setInputFiles(file);
  await page.getByRole('button', { name: 'Preview contents' }).click();
  await page.getByText('1 new, 0 already present, 1 rejected').waitFor();
  await page.getByText('5d3c 5d3c').waitFor();
  await stage.accessible('import many, shown');
  await stage.shot('import many, shown');
  await page.getByRole('button', { name: 'Confirm import' }).click();
  await page.getByText('1 imported, 0 already present, 1 rejected').waitFor();
  await stage.accessible('import many, done');
  await stage.shot('import many');
  await page.setViewportSize(PHONE);
  await stage.fitsWidth('import many');
  await page.setViewportSize(DESK);
  await page.route('**/trpc/imports.report*', (route) => route.abort(), { times: 1 });
  await page.getByRole('button', { name: 'Download report' }).click();
  await page.getByRole('alert').getByText('Cannot reach the gateway').waitFor();
  const download = page.waitForEvent('download');
  await page.getByRole('button', { name: 'Download report' }).click();
  assert.equal((await download).suggestedFilename(), 'import.csv');
  assert.deepEqual(stage.complaints, []);
});

it('asks for the domain list and a reason when importing domain keys', async () => {
  const { page, web } = stage;
  await page.goto(`${web.url}/certificates`);
  await page.getByRole('button', { name: 'Import' }).click();
  await page.getByRole('link', { name: 'Bulk import (ZIP' }).click();
  await page.getByLabel('Contents').selectOption('Domain keys');
  const choose = (index: number, name: string) =>
    page
      .locator('input[type=file]')
      .nth(index)
      .setInputFiles({ name, mimeType: 'text/plain', buffer: Buffer.from('a') });
  await choose(0, 'domain-keys.zip');
  await choose(1, 'domains.csv');
  await page.getByRole('button', { name: 'Preview contents' }).click();
  await page.getByText('used for every address in its domain').waitFor();
  await stage.accessible('import domain keys');
  await page.setViewportSize(PHONE);
  await stage.fitsWidth('import domain keys');
  await stage.readableInDark('import domain keys');
  await page.setViewportSize(DESK);
  await page.getByLabel('Reason').fill('migration');
  const request = page.waitForRequest('**/trpc/imports.start*');
  await page.getByRole('button', { name: 'Confirm import' }).click();
  const sent = (await request).postData() ?? '';
  for (const part of [
    '"content":"domain-keys"',
    '"domainsBase64":"YQ=="',
    '"reason":"migration"',
    '"look":false',
  ])
    assert.ok(sent.includes(part), sent);
  await page.getByText('1 imported, 0 already present, 1 rejected').waitFor();
});
