/** The Cluster page of a pair in a real browser: a switchover, and the choice for a cut-off site. */

import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { pairWithWitness } from '#test/support/node/admin/server/fake-cluster/cluster-states.ts';
import { type FakeCluster, fakeCluster } from '#test/support/node/admin/server/fake-cluster/fake-cluster.ts';
import { chooseFor, isOffered } from './member-menu.ts';
import { DESKTOP, type PageStage, PHONE, pageStage } from './page-stage.ts';

const first = pairWithWitness.members[0]!;
const second = pairWithWitness.members[1]!;
const standby = { role: 'standby', engine: null } as const;
const pair = { ...pairWithWitness, members: [first, { ...second, ...standby }] };

describe('the cluster page of a pair', () => {
  let stage: PageStage;
  let fake: FakeCluster;

  before(async () => {
    stage = await pageStage();
    fake = fakeCluster(stage.web);
    await stage.signIn();
  });
  after(() => stage?.dispose());

  it('makes the standby the voter, and reports that only when it has happened', async () => {
    const { page, web } = stage;
    fake.cluster = pair;
    await page.goto(`${web.url}/cluster`);
    assert.ok(await isOffered(page, 'gw-2', 'Make voter'));
    await stage.check('pair');
    await page.setViewportSize(PHONE);
    await chooseFor(page, 'gw-2', 'Make voter');
    await page.getByText('gw-2 becomes the voter, and gw-1 becomes its standby').waitFor();
    await stage.confirm('Make voter');
    await page.getByText('Switchover to gw-2 in progress').waitFor();
    await stage.readableInDark('switchover');
    await page.setViewportSize(DESKTOP);
    assert.equal(fake.commands.at(-1)?.name, `switch over to ${second.node}`);
    assert.equal(await isOffered(page, 'gw-2', 'Make voter'), false);
    assert.equal(await page.getByText('gw-2 is now the voter').count(), 0);
    fake.cluster = { ...pair, members: [{ ...first, ...standby }, second] };
    await page.getByText('gw-2 is now the voter').first().waitFor();
  });

  it('saves whether a cut-off site accepts mail when a join token is created', async (t) => {
    const change = t.mock.method(stage.web.services.settings, 'change', async () => ({
      kind: 'restarting',
      problem: '',
    }));
    const { page, web } = stage;
    fake.cluster = pair;
    await page.goto(`${web.url}/cluster`);
    await page.setViewportSize(PHONE);
    await page.getByRole('button', { name: 'Add member' }).click();
    await page.getByRole('radio', { name: 'Accept mail' }).check();
    await stage.accessible('cut-off site');
    await stage.readableInDark('cut-off site');
    await page.getByRole('button', { name: 'Create join token' }).click();
    await page.getByText('sealgate cluster join').waitFor();
    await page.setViewportSize(DESKTOP);
    assert.deepEqual(change.mock.calls[0]?.arguments[0]?.entries, [
      { name: 'spool.shadow', value: 'prefer', scope: 'cluster' },
    ]);
  });
});
