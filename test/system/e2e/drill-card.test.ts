/** The failover drill on the Cluster page, in a real browser. */

import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { type FakeCluster, fakeCluster } from '#test/support/node/admin/server/fake-cluster/fake-cluster.ts';
import { NARROW, type PageStage, pageStage } from './page-stage.ts';

describe('the failover drill on the cluster page', () => {
  let stage: PageStage;
  let fake: FakeCluster;
  before(async () => {
    stage = await pageStage();
    fake = fakeCluster(stage.web);
    await stage.signIn();
  });
  after(() => stage?.dispose());

  it('shows its plan, starts, and reports what it measured and what it did not test', async () => {
    const { page, web } = stage;
    const waitForText = (text: string): Promise<void> => page.getByText(text).first().waitFor();
    await page.goto(`${web.url}/cluster`);
    await waitForText('No failover drill has been run.');
    await page.getByRole('button', { name: 'Run failover drill' }).click();
    await waitForText('tested in this order: gw-1, gw-2');
    await stage.confirm('Start drill');
    await waitForText('SMTP (192.0.2.10:25): answered by gw-2 after 4.2 s');
    await page.getByText('A real failure').scrollIntoViewIfNeeded();
    await stage.check('drill-card', NARROW);
    await stage.readableInDark('drill-card');
    assert.equal(fake.commands.at(-1)?.name, 'failover drill');
    assert.deepEqual(stage.browserErrors, []);
  });
});
