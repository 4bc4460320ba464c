/**
 * Replacing a lost gateway: the new one joins first, so there are never just two voters. The replacement starts on the
 * command line and continues in the admin UI.
 *
 * @story
 *
 * @exclusive
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { readClusterFile, writeClusterFile } from '#node/cluster/membership/cluster-file.ts';
import { killWithEtcd } from '#test/support/cluster/kill-gateway.ts';
import { addDomain, cli, ScratchCluster, succeeds } from '#test/support/cluster/run-cluster.ts';
import { acceptMessage } from '#test/support/cluster/waiting-messages.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { type OpenClusterPage, openClusterPage } from './cluster-page.ts';
import { type RunningReplacement, startReplacement } from './running-replacement.ts';

let cluster: ScratchCluster;
let started: RunningReplacement | null = null;
let clusterPage: OpenClusterPage | null = null;

before(async () => {
  cluster = await ScratchCluster.voters(3);
});
after(async () => {
  await started?.kill();
  await clusterPage?.dispose();
  await cluster?.remove();
});

describe('a lost voter', () => {
  it('stays marked for replacement after the command that printed the join instructions is interrupted', async () => {
    const [first, , third] = cluster.gateways as [Gateway, Gateway, Gateway];
    await killWithEtcd(third);
    await cluster.waitForStatus(first, ({ members }) => members.some(({ alive }) => !alive));
    const plan = await cli(first.settingsFile, 'cluster', 'replace', 'gw-3', '--dry-run');
    assert.match(plan.out, /a join token is created.* new gateway[\s\S]*gw-3 .* is removed/);
    assert.match(plan.out, /gw-3 cannot be asked for messages without a second copy/);
    started = startReplacement(first, 'gw-3');
    await started.offer();
    await started.kill();
    const [, second] = cluster.gateways as [Gateway, Gateway];
    const { replacement } = await cluster.waitForStatus(second, (status) => status.replacement !== null);
    assert.equal(replacement?.name, 'gw-3');
    assert.deepEqual(replacement?.now, { stage: 'token', joins: 'gateway' });
  });

  it("is replaced from another gateway's admin UI: the new gateway joins, then the lost one is removed", async () => {
    const [first, second] = cluster.gateways as [Gateway, Gateway];
    clusterPage = await openClusterPage(second);
    const { page } = clusterPage;
    await page.getByRole('button', { name: 'Continue' }).click();
    const dialog = page.getByRole('dialog');
    await dialog.getByRole('button', { name: 'Create join token' }).click();
    const line = await dialog.getByText('sealgate cluster join').textContent();
    const [, address = '', token = ''] = /join (\S+) (\S+)/.exec(line ?? '') ?? [];
    await cluster.joinWith([address, token]);
    await dialog.waitFor({ state: 'detached' });
    const { members, writable } = await cluster.waitForStatus(first, (status) => !status.replacement);
    assert.ok(writable);
    assert.deepEqual(
      members.map(({ name, role }) => ({ name, role })),
      [
        { name: 'gw-1', role: 'voter' },
        { name: 'gw-2', role: 'voter' },
        { name: 'gw-4', role: 'voter' },
      ],
    );
    await addDomain(cluster.gateways[3]!, 'fourth-votes.example');
    await cluster.waitForDomain(first, 'fourth-votes.example');
  });

  it('accepts no mail when it comes back, and can rejoin without being started first', async () => {
    const [first, , third] = cluster.gateways as [Gateway, Gateway, Gateway];
    await cluster.waitForStatus(first, ({ writable, progress }) => writable && progress.length === 0);
    const unaware = readClusterFile(third.layout)!;
    assert.equal(unaware.removed, '');
    await third.start();
    await assert.rejects(acceptMessage(third, 'refused', ['b@fourth-votes.example']), /421/);
    await third.stop();
    writeClusterFile(third.layout, unaware);
    await succeeds(cli(third.settingsFile, 'cluster', 'join', ...(await cluster.token('gateway'))));
    await third.start();
    await cluster.waitForDomain(third, 'fourth-votes.example');
    assert.ok(await acceptMessage(third, 'accepted', ['b@fourth-votes.example']));
  });
});
