/** The service address on the Cluster page, in a real browser. */

import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { type FakeCluster, fakeCluster } from '#test/support/node/admin/server/fake-cluster/fake-cluster.ts';
import { NARROW, type PageStage, pageStage } from './page-stage.ts';

describe('the service address on the cluster page', () => {
  let stage: PageStage;
  let fake: FakeCluster;
  before(async () => {
    stage = await pageStage();
    fake = fakeCluster(stage.web);
    await stage.signIn();
  });
  after(() => stage?.dispose());

  const waitForText = (text: string): Promise<void> => stage.page.getByText(text).first().waitFor();
  const button = (name: string) => stage.page.getByRole('button', { name, exact: true });

  it('shows which gateway holds it, and can be checked, changed and removed', async () => {
    const { page, web } = stage;
    const from = fake.commands.length;
    await page.goto(`${web.url}/cluster`);
    await waitForText('Holds the address');
    await waitForText('web answers only on 127.0.0.1, port 8080');
    await button('Change address').scrollIntoViewIfNeeded();
    await stage.check('address-card', NARROW);
    await stage.readableInDark('address-card');
    await button('Change address').click();
    await page.getByLabel('Reason').fill('new subnet');
    await button('Check the gateways').click();
    await waitForText('These listeners of gw-2 do not answer');
    await page.getByLabel('Virtual IP addresses').fill('198.51.100.10/24');
    assert.ok(await button('Save').isDisabled());
    await button('Check the gateways').click();
    await waitForText('These listeners of gw-2 do not answer');
    await stage.check('address-dialog', NARROW);
    await stage.confirm('Save');
    await waitForText('198.51.100.10/24');
    await button('Remove service address').click();
    await stage.confirm('Remove');
    await button('Set service address').waitFor();
    assert.deepEqual(
      fake.commands.slice(from).map(({ name }) => name),
      ['address set mail.example.org 198.51.100.10/24', 'address remove'],
    );
    assert.deepEqual(stage.browserErrors, []);
  });
});
