/**
 * PDF mail in a real browser: the policy, and the live preview of a template.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { Page } from 'playwright-core';
import { until } from '#test/support/gateway/until.ts';
import type { RunningWeb } from '#test/support/node/admin/server/running-web.ts';
import { NARROW, type PageStage, pageStage } from './page-stage.ts';

describe('the PDF mail page', () => {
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
  const fitsWidth = (name: string): Promise<void> => stage.fitsWidth(name);
  const takeScreenshot = (name: string): Promise<void> => stage.screenshot(name);

  it('previews a PDF template as it is typed, before it is saved', async () => {
    await page.goto(`${web.url}/pdf`);
    await page.getByRole('tab', { name: 'Settings' }).click();
    await page.getByText('Bits').first().waitFor();
    await page.getByRole('tab', { name: 'Templates' }).click();
    const picture = page.getByRole('img', { name: 'Preview: Cover' });
    await picture.waitFor();
    const initialSource = await picture.getAttribute('src');
    const isDrawn = (): Promise<boolean> =>
      page.evaluate("document.querySelector('img.sg-sheet').naturalWidth > 0");
    await page.getByLabel('Cover title').fill('Grüße aus dem Norden');
    const isPreviewUpdated = async (): Promise<boolean> =>
      (await picture.getAttribute('src')) !== initialSource && (await isDrawn());
    await until(isPreviewUpdated, 20_000, () => 'the preview is not updated');
    await page.getByLabel('Colour', { exact: true }).pressSequentially('#1C5D99');
    assert.equal(await page.getByLabel('Open the colour picker').inputValue(), '#1c5d99');
    await accessible('pdf template');
    await takeScreenshot('pdf-template');
    await page.setViewportSize(NARROW);
    await fitsWidth('pdf template');
    await takeScreenshot('pdf-template-320');
    await page.getByLabel('Template language').selectOption('de');
    await page.getByLabel('Page or message').selectOption('notice');
    await page.getByText('xxxx-xxxx-xxxx-xxxx').waitFor();
    await page.getByLabel('Page or message').selectOption('mail');
    await page.getByText('Verschlüsselte Nachricht von alice@').waitFor();
    await accessible('pdf carrier');
    await fitsWidth('pdf carrier');
    assert.deepEqual(await web.admin.query('pdf.templates'), []);
  });

  it('causes no browser errors', () => {
    assert.deepEqual(stage.browserErrors, []);
  });
});
