/** The state and the test of virus scanners, and the form for a new one, in a real browser. */

import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { serveScanners } from '#node/platform/fetch/scanners/scanners.ts';
import { freePort } from '#test/support/free-port.ts';
import { runClamd, type ScannerProgram } from '#test/support/gateway/virus-scanners.ts';
import { type PageStage, pageStage } from './page-stage.ts';

describe('the virus scanning page', () => {
  let stage: PageStage;
  let clamd: ScannerProgram;
  before(async () => {
    clamd = await runClamd('no');
    const scanners = [clamd.port, await freePort()].map((port) => ({
      type: 'clamd',
      server: `127.0.0.1:${port}`,
    }));
    stage = await pageStage({ settings: { scan: { scanners } } });
    const { calls } = serveScanners(stage.web.deps.settings.scan.scanners, () =>
      assert.fail('no scanner uses TLS'),
    );
    Object.assign(stage.web.network, calls);
    await stage.signIn();
  });
  after(() => Promise.all([stage?.dispose(), clamd?.remove()]));

  it('tests the scanners with EICAR, and rejects an invalid address for a new one', async () => {
    const { page } = stage;
    await page.getByRole('link', { name: 'Mail flow' }).click();
    await page.getByRole('link', { name: 'Virus scanning' }).click();
    await page.getByText('No published rule has the scan action').waitFor();
    const tabRows = `new Set([...document.querySelectorAll('.sg-tab')].map((tab) => tab.offsetTop)).size`;
    assert.equal(await page.evaluate(tabRows), 1);
    await page.getByRole('button', { name: 'Test with EICAR' }).click();
    await page.getByText(/clamd 127\.0\.0\.1\S* found the test file/).waitFor();
    await page.getByText(/found the test file.*set AlertExceedsMax yes/).waitFor();
    await stage.check('scanners');
    await stage.readableInDark('scanners');
    await page.getByRole('button', { name: 'Add scanner' }).click();
    const dialog = page.getByRole('dialog');
    await dialog.getByLabel('Type').selectOption('icap');
    await dialog.getByLabel('Server').fill('scanner.example.org');
    await dialog.getByRole('button', { name: 'Save' }).click();
    await dialog.getByText('Enter a URL such as icap://').waitFor();
    await stage.check('scanner-dialog');
  });
});
