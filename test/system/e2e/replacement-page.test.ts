/**
 * Replacing a cluster member in a real browser: the preparation, the token, the progress, the removal and the
 * completion, with the dialog closed and reopened in between. A witness is replaced in the opposite order. Also covers
 * cancelling.
 *
 * @story
 */

import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { Page } from 'playwright-core';
import type { ClusterMemberRow } from '#node/admin/features/system/cluster/cluster-types.ts';
import {
  degraded,
  newcomer,
  pairWithWitness,
} from '#test/support/node/admin/server/fake-cluster/cluster-states.ts';
import { type FakeCluster, fakeCluster } from '#test/support/node/admin/server/fake-cluster/fake-cluster.ts';
import type { RunningWeb } from '#test/support/node/admin/server/running-web.ts';
import { chooseFor, isOffered } from './member-menu.ts';
import { NARROW, type PageStage, pageStage } from './page-stage.ts';

const LOST_NODE = 'gw-3-0000000a';
const [self, second] = pairWithWitness.members as [ClusterMemberRow, ClusterMemberRow];
const third = { ...newcomer, node: LOST_NODE, name: 'gw-3', role: 'voter', alive: false, behind: 9 } as const;
const threeGateways = {
  ...pairWithWitness,
  condition: 'gateway-gone',
  members: [self, second, third],
} as const;

describe('a replacement on the cluster page', () => {
  let stage: PageStage;
  let fake: FakeCluster;
  let page: Page;
  let web: RunningWeb;
  before(async () => {
    stage = await pageStage();
    ({ page, web } = stage);
    fake = fakeCluster(stage.web);
    await stage.signIn();
  });
  after(() => stage?.dispose());

  const dialog = () => page.getByRole('dialog');
  /** Looks for the toast, because the page beneath may briefly show the same text. */
  const waitForAlert = (text: string): Promise<void> =>
    page.getByRole('alert').getByText(text).first().waitFor();
  const addMember = (member: ClusterMemberRow): void => {
    const { cluster } = fake;
    fake.cluster = { ...cluster, members: [...cluster.members, member] };
  };
  const listCommandsSince = (from: number): string[] =>
    fake.commands.slice(from).map(({ name, by }) => `${name}: ${by.reason}`);
  const startReplacement = async (name: string, reason: string): Promise<void> => {
    await dialog().getByLabel('Reason').fill(reason);
    await dialog().getByLabel(`Type ${name} to confirm`).fill(name);
    await dialog().getByRole('button', { name: 'Start' }).click();
    await dialog().getByText(`${name} is being replaced`).waitFor();
  };

  it('leads from the join token to the removal of the old member, and resumes after the dialog is closed', async () => {
    fake.cluster = { ...threeGateways, warnings: [], progress: [], divergences: [] };
    const from = fake.commands.length;
    await page.goto(`${web.url}/cluster`);
    assert.equal(await isOffered(page, 'gw-1', 'Replace'), false, 'a gateway cannot replace itself');
    await chooseFor(page, 'gw-3', 'Replace');
    await page.getByText('The new gateway joins with a join token').waitFor();
    await page.getByText('gw-3 is permanently removed').waitFor();
    await stage.check('replace', NARROW);
    await startReplacement('gw-3', 'disk broken');
    await dialog().getByText('Waiting for the new gateway').waitFor();
    await dialog().getByRole('button', { name: 'Create join token' }).click();
    await dialog().getByText('sealgate cluster join 192.0.2.10:2528 SG1.').waitFor();
    await stage.check('replace-token', NARROW);
    await stage.readableInDark('replace-token');
    await page.keyboard.press('Escape');
    await dialog().waitFor({ state: 'detached' });
    await page.getByText('Reason: disk broken').waitFor();
    assert.equal(await isOffered(page, 'gw-2', 'Replace'), false, 'only one member is replaced at a time');
    await stage.check('replace-notice', NARROW);

    addMember({ ...newcomer, engine: null, alive: false, behind: null });
    await page.getByText('gw-4 has joined but is not running yet').waitFor();
    fake.cluster = { ...threeGateways, members: [...threeGateways.members, { ...newcomer, behind: 1200 }] };
    await page.reload();
    await page.getByRole('button', { name: 'Continue' }).click();
    await dialog().getByText('gw-4 is catching up: 1200 events remaining').waitFor();
    await stage.check('replace-behind', NARROW);
    fake.cluster = { ...threeGateways, members: [...threeGateways.members, newcomer] };
    await waitForAlert('gw-3 has been replaced');
    await dialog().waitFor({ state: 'detached' });
    assert.deepEqual(listCommandsSince(from), [
      `replace ${LOST_NODE}: disk broken`,
      'token gateway: disk broken',
    ]);
    assert.deepEqual(
      fake.cluster.members.map(({ name, role }) => `${name} ${role}`),
      ['gw-1 voter', 'gw-2 voter', 'gw-4 voter'],
    );
  });

  it('lets the existing member hand over its messages first, and shows the progress', async () => {
    const spare = { ...newcomer, name: 'gw-4' };
    fake.cluster = { ...threeGateways, members: [self, second, { ...third, alive: true }, spare] };
    fake.drain = { ...fake.drain, draining: false, left: 5, handedOver: 0 };
    const from = fake.commands.length;
    await page.goto(`${web.url}/cluster`);
    await chooseFor(page, 'gw-3', 'Replace');
    await page.getByText('gw-4 is online, has the full event log').waitFor();
    await startReplacement('gw-3', 'an old machine');
    await dialog().getByText('5 messages remaining').waitFor();
    await stage.check('replace-drain', NARROW);
    const { cluster, drain } = fake;
    const givenUp = '5 messages are left, and nothing has moved for a minute';
    fake.cluster = { ...cluster, departure: { ...cluster.departure!, givenUp } };
    await dialog().getByText(givenUp).waitFor();
    await stage.check('replace-given-up', NARROW);
    await stage.readableInDark('replace-given-up');
    await dialog().getByRole('button', { name: 'Try again' }).click();
    await dialog().getByText('5 messages remaining,').first().waitFor();
    await dialog().getByRole('button', { name: 'Close' }).last().click();
    fake.drain = { ...drain, left: 0, handedOver: 5 };
    await waitForAlert('gw-3 has been replaced');
    assert.deepEqual(listCommandsSince(from), [
      `replace ${LOST_NODE}: an old machine`,
      `replace ${LOST_NODE}: an old machine`,
    ]);
  });

  it('removes a witness first, then asks for the new one', async () => {
    fake.cluster = pairWithWitness;
    const witness = pairWithWitness.members[2]!;
    const from = fake.commands.length;
    await page.goto(`${web.url}/cluster`);
    await chooseFor(page, 'witness-1', 'Replace');
    await page.getByText('in the meantime, one gateway votes').waitFor();
    await startReplacement('witness-1', 'moved to Bremen');
    await dialog().getByText('Waiting for the new witness').waitFor();
    await dialog().getByRole('button', { name: 'Create join token' }).click();
    await dialog().getByText('sealgate witness join 192.0.2.10:2528 SG1.').waitFor();
    await stage.check('replace-witness', NARROW);
    const newWitness = { ...witness, node: 'witness-2-0000000a', name: 'witness-2' };
    fake.cluster = { ...pairWithWitness, members: [self, second, newWitness] };
    await waitForAlert('witness-1 has been replaced');
    assert.deepEqual(
      listCommandsSince(from).map((command) => command.split(':')[0]),
      [`replace ${witness.node}`, 'token witness'],
    );
  });

  it('is cancelled with a reason', async () => {
    fake.cluster = { ...threeGateways, warnings: [], progress: [], divergences: [] };
    await page.goto(`${web.url}/cluster`);
    await chooseFor(page, 'gw-3', 'Replace');
    await startReplacement('gw-3', 'disk broken');
    await page.keyboard.press('Escape');
    await page.getByRole('button', { name: 'Cancel replacement' }).click();
    await dialog().getByLabel('Reason').fill('it is back');
    await stage.accessible('call off');
    await dialog().getByRole('button', { name: 'Cancel replacement' }).click();
    await page.getByText('Replacement cancelled').waitFor();
    assert.deepEqual(listCommandsSince(-1), ['replacement ended: it is back']);
    assert.ok(await isOffered(page, 'gw-3', 'Replace'));
  });

  it('offers to cancel a cluster recovery while that is still possible', async () => {
    const creatingGeneration = 'a new generation is being created';
    fake.cluster = {
      ...degraded['no-majority'],
      reason: creatingGeneration,
      progress: [creatingGeneration],
      mayCallOff: true,
    };
    await page.goto(`${web.url}/cluster`);
    await page.getByRole('button', { name: 'Cancel recovery' }).click();
    await dialog().getByLabel('Reason').fill('they are back');
    await stage.check('call-off', NARROW);
    await dialog().getByRole('button', { name: 'Cancel recovery' }).click();
    await page.getByText('this gateway is waiting for a majority again').last().waitFor();
    assert.deepEqual(listCommandsSince(-1), ['recovery called off: they are back']);
    fake.cluster = pairWithWitness;
  });

  it('causes no browser errors', () => {
    assert.deepEqual(stage.browserErrors, []);
  });
});
