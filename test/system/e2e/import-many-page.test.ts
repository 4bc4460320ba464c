/** Importing thousands of keys in a real browser: the file is uploaded in parts, and the report can be saved. */

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { after, before, it } from 'node:test';
import { PETRA, partnerCertificate, toPem } from '#test/support/node/admin/server/seed.ts';
import { buildZip } from '#test/support/node/admin/workbook.ts';
import { DESKTOP, type PageStage, PHONE, pageStage } from './page-stage.ts';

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
  const petra = partnerCertificate(PETRA);
  const noise = randomBytes(5 * 1024 * 1024).toString('base64'); // Takes more than one request to upload.
  const buffer = await buildZip({ 'petra.pem': toPem(petra), 'old/otto.p12': noise });
  const file = { name: 'all.zip', mimeType: 'application/zip', buffer };
  await page.locator('input[type=file]').first().setInputFiles(file);
  await page.getByRole('button', { name: 'Preview contents' }).click();
  await page.getByText('1 new, 0 already present, 1 rejected').waitFor();
  await page.getByText(petra.certificate.sha256.replace(/(.{4})(.{4}).*/, '$1 $2')).waitFor();
  await stage.accessible('import many, shown');
  await stage.screenshot('import many, shown');
  await page.getByRole('button', { name: 'Confirm import' }).click();
  await page.getByText('1 imported, 0 already present, 1 rejected').waitFor();
  await stage.accessible('import many, done');
  await stage.screenshot('import many');
  await page.setViewportSize(PHONE);
  await stage.fitsWidth('import many');
  await page.setViewportSize(DESKTOP);
  await page.route('**/trpc/imports.report*', (route) => route.abort(), { times: 1 });
  await page.getByRole('button', { name: 'Download report' }).click();
  await page.getByRole('alert').getByText('Cannot reach the gateway').waitFor();
  const download = page.waitForEvent('download');
  await page.getByRole('button', { name: 'Download report' }).click();
  assert.equal((await download).suggestedFilename(), 'import.csv');
  assert.deepEqual(stage.browserErrors, []);
});

it('asks for the domain list and a reason when importing domain keys', async () => {
  const { page, web } = stage;
  await page.goto(`${web.url}/certificates`);
  await page.getByRole('button', { name: 'Import' }).click();
  await page.getByRole('link', { name: 'Bulk import (ZIP' }).click();
  await page.getByLabel('Contents').selectOption('Domain keys');
  const choose = (index: number, name: string, buffer: Buffer) =>
    page.locator('input[type=file]').nth(index).setInputFiles({ name, mimeType: 'text/plain', buffer });
  const key = toPem(partnerCertificate('gateway@lab.example'));
  await choose(0, 'domain-keys.zip', await buildZip({ 'lab.pem': key }));
  await choose(1, 'domains.csv', Buffer.from('file,domain\nlab.pem,clinic.example\n'));
  await page.getByRole('button', { name: 'Preview contents' }).click();
  await page.getByText('used for every address in its domain').waitFor();
  await stage.accessible('import domain keys');
  await page.setViewportSize(PHONE);
  await stage.fitsWidth('import domain keys');
  await stage.readableInDark('import domain keys');
  await page.setViewportSize(DESKTOP);
  await page.getByLabel('Reason').fill('migration');

  await page.getByRole('button', { name: 'Confirm import' }).click();
  await page.getByText('2 imported, 0 already present, 0 rejected').waitFor();
  assert.equal(web.deps.models.keyAssignments.get('clinic.example').keys.length, 1);
  assert.deepEqual(await web.lastChange(), { kind: 'KeyAssigned', reason: 'migration' });
});
