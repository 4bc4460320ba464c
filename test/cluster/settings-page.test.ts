/**
 * The Settings page of a cluster member, in Chromium.
 *
 * @story
 * @exclusive
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, it } from 'node:test';
import { cli, ScratchCluster, succeeds } from '#test/support/cluster/run-cluster.ts';
import { accessible, fitsWidth } from '#test/support/e2e/page-checks.ts';
import { type OpenClusterPage, openClusterPage } from './cluster-page.ts';

const SCREENSHOTS = process.env.SEALGATE_TEST_SCREENSHOTS;
let cluster: ScratchCluster;
let browser: OpenClusterPage;

before(async () => {
  cluster = await ScratchCluster.start({ settings: { receive: { recipientsMax: 50 } } });
  await cluster.init();
  browser = await openClusterPage(cluster.first, 'administrator');
  await browser.page.setViewportSize({ width: 360, height: 900 });
  await browser.page.emulateMedia({ colorScheme: 'dark' });
  await browser.page.goto(`${cluster.first.webUrl}/system/settings`);
});
after(async () => {
  await browser?.dispose();
  await cluster?.remove();
});

async function checkPage(name: string): Promise<void> {
  await fitsWidth(browser.page, name);
  await accessible(browser.page, name);
  if (SCREENSHOTS) await browser.page.screenshot({ path: join(SCREENSHOTS, `${name}.png`) });
}

it('moves the settings into the event log', async () => {
  const { page } = browser;
  const dialog = page.getByRole('dialog');
  await page.getByRole('button', { name: 'Share settings' }).click();
  await dialog.getByText('Moves to the event log: Whole cluster').first().waitFor();
  await dialog.getByRole('textbox').fill('the same on all gateways');
  await checkPage('settings-share');
  await dialog.getByRole('button', { name: 'Share settings' }).click();
  await dialog.waitFor({ state: 'hidden' });
  await page.getByRole('textbox', { name: 'Search' }).fill('receive.recipientsMax');
  await page.getByRole('cell', { name: 'Whole cluster' }).waitFor();
});

it('sets an override for one gateway, and warns that it hides a change for the cluster', async () => {
  const { page } = browser;
  const dialog = page.getByRole('dialog');
  const preview = async (scope: string, value: string): Promise<void> => {
    await page.getByRole('textbox', { name: 'Search' }).fill('receive.recipientsMax');
    await page.getByRole('button', { name: 'YAML: Recipients per message' }).click();
    await dialog.getByLabel('Applies to').selectOption(scope);
    await dialog.getByRole('textbox', { name: 'Value' }).fill(value);
    await dialog.getByRole('button', { name: 'Preview changes' }).click();
    await dialog.getByText('New', { exact: true }).waitFor();
  };
  await preview('gateway:gw-1', '60');
  await dialog.getByRole('textbox').last().fill('a smaller machine');
  await dialog.getByRole('button', { name: 'Save and restart' }).click();
  await page
    .getByRole('row', { name: /also set for: Whole cluster.*Gateway gw-1/ })
    .first()
    .waitFor();
  await page.getByText('Up to date').waitFor();
  await checkPage('settings-cluster');
  const { out } = await succeeds(cli(cluster.first.settingsFile, 'config'));
  assert.match(
    out,
    /^receive\.recipientsMax: 60 {2}# network operator, from gateway gw-1, also set for cluster$/m,
  );
  await preview('cluster', '70');
  await dialog.getByText('This does not affect gw-1, which has an override').waitFor();
  await checkPage('settings-override');
});
