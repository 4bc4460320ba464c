/**
 * HSM keys at risk in a real browser: their list, their acceptance, and the warning before a gateway is given up.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import type { Page } from 'playwright-core';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { degraded } from '#test/support/node/admin/server/fake-cluster/cluster-states.ts';
import { type FakeCluster, fakeCluster } from '#test/support/node/admin/server/fake-cluster/fake-cluster.ts';
import { addHsmKey, fakeKeyHolders } from '#test/support/node/admin/server/fake-cluster/fake-hsm-keys.ts';
import type { RunningWeb } from '#test/support/node/admin/server/running-web.ts';
import { chooseFor } from './member-menu.ts';
import { type PageStage, pageStage } from './page-stage.ts';

const SINGLE = 'Only one gateway can use 1 HSM key';
let stage: PageStage;
let page: Page;
let web: RunningWeb;
let fake: FakeCluster;
before(async () => {
  stage = await pageStage();
  ({ page, web } = stage);
  fake = fakeCluster(web);
  await fakeKeyHolders(web);
  await addHsmKey(web, 'anna@example.org', ['gw-1', 'gw-2'], { wrappable: true });
  await addHsmKey(web, 'ben@example.org', ['gw-2']);
  await addHsmKey(web, 'carl@example.org', []);
  await stage.signIn();
});
after(() => stage?.dispose());

it('lists the keys at risk with their remedy, and accepts one', async () => {
  await page.goto(`${web.url}/certificates/authorities`);
  await page.getByText(SINGLE).waitFor();
  await page.getByText('Affected: carl@example.org. Mail that needs such a key waits').waitFor();
  await page.getByRole('row', { name: /ben@example.org one gateway only Decryption gw-2 no/ }).waitFor();
  await stage.check('HSM keys at risk');
  await stage.readableInDark('HSM keys at risk');
  await page.getByRole('button', { name: 'Accept a risk' }).click();
  await page.getByRole('dialog').getByLabel('Keys', { exact: true }).selectOption('decryption');
  await stage.confirm('Save');
  await page.getByRole('row', { name: /ben@example.org risk accepted/ }).waitFor();
  await page.getByText(SINGLE).waitFor({ state: 'detached' });
});

it('asks for replication, and shows why the server refuses it', async (t) => {
  const choose = t.mock.method(web.services.hsmKeys, 'setStoragePolicy', async () => {
    throw new AdminRefusal('not-allowed', 'hsm.notConfigured');
  });
  await page.getByLabel('Copy new keys to the other gateways’ tokens').check();
  await page
    .getByRole('region', { name: 'Private keys in the HSM' })
    .getByRole('button', { name: 'Save' })
    .click();
  await page.getByLabel('Reason').fill('separate tokens');
  await page.getByRole('dialog').getByRole('button', { name: 'Save' }).click();
  await page.getByRole('dialog').getByText('This gateway has no HSM').waitFor();
  assert.equal(choose.mock.calls[0]?.arguments[0]?.replicate, true);
});

it('warns of the accepted key before its gateway is removed, replaced or declared dead', async () => {
  const warning = page.getByRole('dialog').getByText('1 private key is only in the HSM of gw-2');
  for (const action of ['Remove', 'Replace']) {
    await page.goto(`${web.url}/cluster`);
    await chooseFor(page, 'gw-2', action);
    await warning.waitFor();
  }
  fake.cluster = degraded['no-majority'];
  await page.goto(`${web.url}/cluster`);
  await page.getByRole('button', { name: 'Recover cluster' }).click();
  await page.getByRole('checkbox', { name: 'gw-2' }).check();
  await warning.waitFor();
  await page.getByText('Keep the token of gw-2').waitFor();
  await stage.check('keys lost in a recovery');
});
