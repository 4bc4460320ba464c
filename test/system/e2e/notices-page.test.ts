/** Notice texts in a real browser, with a live preview next to the editor. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { NARROW, type PageStage, pageStage } from './page-stage.ts';

describe('the notices page', () => {
  let stage: PageStage;
  before(async () => {
    stage = await pageStage();
    await stage.signIn();
  });
  after(() => stage?.dispose());

  it('previews a notice as it is typed, and reports errors in its text', async () => {
    const { page, web } = stage;
    await page.goto(`${web.url}/rules`);
    await page.getByRole('tab', { name: 'Notifications' }).click();
    await page.getByText('Encrypted (S/MIME)').waitFor();
    await page.getByLabel('Notification', { exact: true }).selectOption('delayed');
    await page.getByLabel('Text', { exact: true }).fill('Late for {recipient}');
    await page.getByText('Delay warning, English: {recipients} is missing.').waitFor();
    await stage.accessible('notices');
    await stage.shot('notices');
    await stage.readableInDark('notices');
    await page.getByLabel('Text', { exact: true }).fill('Late for <b>\n{recipients}');
    await page.getByText('Late for <b> bob@partner.example').waitFor();
    await page.setViewportSize(NARROW);
    await stage.fitsWidth('notices');
    await stage.shot('notices-320');
    await page.getByRole('button', { name: 'Save templates' }).click();
    await page.getByText('New notifications will use these templates').waitFor();
    await page.getByRole('button', { name: 'Restore defaults' }).waitFor();
    assert.equal(await page.getByLabel('Notification', { exact: true }).inputValue(), 'delayed');
    assert.match(await page.getByLabel('Text', { exact: true }).inputValue(), /^Late for <b>/);
  });
});
