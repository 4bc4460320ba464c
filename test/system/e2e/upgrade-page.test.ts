/** An upgrade from the admin UI in a real browser: its plan, its progress, a failure, resuming and cancelling. */

import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { UpgradeRow } from '#node/admin/features/system/upgrade/upgrade-service.ts';
import { type FakeCluster, fakeCluster } from '#test/support/node/admin/server/fake-cluster/fake-cluster.ts';
import { NARROW, type PageStage, pageStage } from './page-stage.ts';

describe('an upgrade on the cluster page', () => {
  let stage: PageStage;
  let fake: FakeCluster;
  before(async () => {
    stage = await pageStage();
    fake = fakeCluster(stage.web);
    await stage.signIn();
  });
  after(() => stage?.dispose());

  const waitForText = (text: string): Promise<void> => stage.page.getByText(text).first().waitFor();
  const press = (name: string): Promise<void> =>
    stage.page.getByRole('button', { name, exact: true }).click();
  const updateUpgrade = (change: Partial<UpgradeRow>): void => {
    fake.upgrade = { ...fake.upgrade!, ...change };
  };

  it('is planned, monitored, resumed and cancelled', async () => {
    const { page, web } = stage;
    const from = fake.commands.length;
    await page.goto(`${web.url}/cluster`);
    await waitForText('Version 0.1.0 is running on gw-2, gw-1.');
    await press('Upgrade');
    await waitForText('gw-2 hands over its messages to the other gateways. It installs 0.2.0 and restarts.');
    await waitForText('Upgrade the witness witness manually');
    await stage.check('upgrade-plan', NARROW);
    await page.getByRole('textbox', { name: 'New version' }).fill('0.3.0');
    await page.getByLabel('Reason').fill('too new');
    await waitForText('0.3.0 is not available on gw-2');
    assert.ok(await page.getByRole('button', { name: 'Start upgrade' }).isDisabled());
    await page.getByRole('textbox', { name: 'New version' }).fill('0.2.0');
    await stage.confirm('Start upgrade');
    updateUpgrade({ done: 1, step: 'install', byHand: true });
    await waitForText('Install version 0.2.0 on gw-1 now');
    await stage.check('upgrade-by-hand', NARROW);
    updateUpgrade({
      state: 'stopped',
      step: 'drain',
      detail: '3 messages are left, and nothing has moved for a minute',
    });
    await waitForText('stopped on gw-1 at step “Draining”');
    await stage.check('upgrade-stopped', NARROW);
    await stage.readableInDark('upgrade-stopped');
    await press('Resume upgrade');
    await page.getByLabel('Do not drain').check();
    await stage.confirm('Resume upgrade');
    await press('Cancel upgrade');
    await stage.confirm('Cancel upgrade');
    await waitForText('The upgrade to 0.2.0 was cancelled.');
    assert.deepEqual(
      fake.commands.slice(from).map(({ name }) => name),
      ['upgrade to 0.2.0', 'upgrade goes on without drain', 'upgrade called off'],
    );
    assert.deepEqual(stage.browserErrors, []);
  });
});
