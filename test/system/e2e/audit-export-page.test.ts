/**
 * The signing keys, and what the audit log lacks, in a real browser.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { type PageStage, pageStage } from './page-stage.ts';

let stage: PageStage;

before(async () => {
  stage = await pageStage();
  await stage.signIn();
});
after(() => stage?.dispose());

it('warns that the audit log is incomplete, on the page and in the name of an exported file', async (t) => {
  const { page, web } = stage;
  t.mock.method(web.services.logExport, 'findMissing', async () => [
    { kind: 'no-majority', sinceMs: Date.UTC(2026, 2, 14, 12) },
    { kind: 'offline-changes', count: 3 },
  ]);
  await page.goto(`${web.url}/log`);
  await page.getByText(/has no majority.*2026.* 3 changes made offline have not yet been merged/).waitFor();
  const download = page.waitForEvent('download');
  await page.getByRole('button', { name: /^Export( CSV)?$/ }).click();
  assert.match((await download).suggestedFilename(), /incomplete/);
});

it('shows the signing keys', async () => {
  const { page, web } = stage;
  const [key] = await web.services.logExport.listSigningKeys();
  await page.getByRole('button', { name: 'Signing keys' }).click();
  await page.getByRole('dialog').getByText(key!.fingerprint).waitFor();
  await page.getByRole('dialog').getByText(`${key!.node} (this gateway)`).waitFor();
  await stage.check('signing keys');
});
