/**
 * HSM keys at risk in a real browser: their list, their acceptance, and the warning before a gateway is given up.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, before, it } from 'node:test';
import type { Page } from 'playwright-core';
import { keyNote } from '#node/admin/features/pki/certificates/import-notes.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { degraded } from '#test/support/node/admin/server/fake-cluster/cluster-states.ts';
import { type FakeCluster, fakeCluster } from '#test/support/node/admin/server/fake-cluster/fake-cluster.ts';
import { addHsmKey, fakeKeyHolders } from '#test/support/node/admin/server/fake-cluster/fake-hsm-keys.ts';
import type { RunningWeb } from '#test/support/node/admin/server/running-web.ts';
import { chooseFor } from './member-menu.ts';
import { DESKTOP, type PageStage, PHONE, pageStage } from './page-stage.ts';

const SINGLE_HOLDER_WARNING = 'Only one gateway can use 1 HSM key';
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

it('lists the keys at risk, and accepts the risk for one', async () => {
  await page.goto(`${web.url}/certificates/authorities`);
  await page.getByText(SINGLE_HOLDER_WARNING).waitFor();
  await page.getByText('Affected: carl@example.org. Mail that needs such a key waits').waitFor();
  await page.getByRole('row', { name: /ben@example.org one gateway only Decryption gw-2 no/ }).waitFor();
  await stage.check('HSM keys at risk');
  await stage.readableInDark('HSM keys at risk');
  await page.getByRole('button', { name: 'Accept a risk' }).click();
  await page.getByRole('dialog').getByLabel('Keys', { exact: true }).selectOption('decryption');
  await page.getByRole('dialog').getByLabel('Decision').selectOption('single');
  await stage.confirm('Save');
  await page.getByText('Keys covered: 1. Keys still at risk: 1.').waitFor();
  await page.getByRole('row', { name: /ben@example.org risk accepted/ }).waitFor();
  await page.getByText(SINGLE_HOLDER_WARNING).waitFor({ state: 'detached' });
});

it('refuses to accept a lost key before it is replaced, and warns of an acceptance that covers no key', async () => {
  const dialog = page.getByRole('dialog');
  await page.getByRole('button', { name: 'Accept a risk' }).click();
  assert.equal(await dialog.getByLabel('Decision').inputValue(), 'lost');
  await dialog.getByLabel('Reason').fill('the token is gone');
  await dialog.getByRole('button', { name: 'Save' }).click();
  await dialog.getByText('Replace it first, with sealgate hsm replace-keys.').waitFor();
  await dialog.getByLabel('Keys', { exact: true }).selectOption('authorities');
  await dialog.getByLabel('Decision').selectOption('single');
  await dialog.getByRole('button', { name: 'Save' }).click();
  await dialog.locator('[data-tone=warn]', { hasText: 'covers no key that is at risk' }).waitFor();
  await dialog.getByRole('button', { name: 'Cancel' }).click();
});

it("explains how to select the root, and shows the DNS records of a replaced key within a phone's width", async (t) => {
  const key = { keyId: randomUUID(), owner: 'dkim-example.org', technology: 'smime', usage: 'sign' } as const;
  const planned = { ...key, outcome: 'planned', note: '' } as const;
  const root = {
    ...key,
    owner: 'internal',
    outcome: 'skipped',
    ...keyNote('rootNotNamed', { name: 'internal' }),
  } as const;
  const name = 'sealgate2._domainkey.example.org';
  const records = [{ name, text: `v=DKIM1; k=rsa; p=${'A'.repeat(392)}`, zoneLine: '' }];
  const note = keyNote('dkimUnused', { domain: 'example.org', name: 'sealgate2' });
  const { keyReplacement } = web.services;
  t.mock.method(keyReplacement, 'plan', async ({ select }: { select: string[] }) =>
    select.length > 0 ? [planned] : [root],
  );
  t.mock.method(keyReplacement, 'replace', async () => ({
    rows: [{ ...key, outcome: 'replaced', ...note, records }],
    isStopped: false,
    quarantine: { released: 0, isComplete: true },
  }));
  const dialog = page.getByRole('dialog');
  await page.getByRole('button', { name: 'Replace keys at risk' }).click();
  await dialog.getByText('enter internal in the field above').waitFor();
  await dialog.getByLabel('Address, CA ID or key ID').fill(key.owner);
  await dialog.getByLabel('Reason').fill('the token is gone');
  await dialog.getByRole('button', { name: 'Replace keys', exact: true }).click();
  await dialog.locator('[data-tone=good]', { hasText: 'Keys replaced: 1 of 1.' }).waitFor();
  await dialog.getByRole('button', { name: 'Copy' }).waitFor();
  assert.equal(await dialog.getByRole('alert').count(), 0);
  await page.setViewportSize(PHONE);
  await stage.readableInDark('replaced keys');
  assert.equal(await dialog.evaluate((element) => element.scrollWidth - element.clientWidth), 0);
  await page.setViewportSize(DESKTOP);
  await dialog.getByRole('button', { name: 'Cancel' }).click();
});

it('sends the replication setting, and shows why the server refuses it', async (t) => {
  const setStoragePolicy = t.mock.method(web.services.hsmKeys, 'setStoragePolicy', async () => {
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
  assert.equal(setStoragePolicy.mock.calls[0]?.arguments[0]?.replicate, true);
});

it('warns that a key would be lost before its only gateway is removed, replaced or declared dead', async () => {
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
