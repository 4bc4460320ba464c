/**
 * A survivor that never voted starts the new generation, including the extra events in another survivor's log. That
 * survivor, which knew only a different voter, follows it.
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { killAll, killWithEtcd } from '#test/support/cluster/kill-gateway.ts';
import { addDomain, cli, ScratchCluster, succeeds } from '#test/support/cluster/run-cluster.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';

let cluster: ScratchCluster;
before(async () => {
  cluster = await ScratchCluster.start();
  await cluster.init();
  await cluster.join('gateway');
  await cluster.join('gateway');
});
after(() => cluster?.remove());

describe('a survivor whose log was behind that of another', () => {
  it("recovers with the other survivor's extra events, and that survivor joins the new generation", async () => {
    const [first, second, third] = cluster.gateways as [Gateway, Gateway, Gateway];
    await cluster.waitUntilHealthy(first);
    await killAll(second);
    await addDomain(first, 'only-with-the-other.example');
    await cluster.waitForDomain(third, 'only-with-the-other.example');
    await killWithEtcd(first);
    await second.start();
    await cluster.waitForStatus(second, ({ writable }) => !writable);
    const domainsBefore = await second.admin.query<{ domain: string }[]>('people.domains');
    assert.ok(
      !domainsBefore.some(({ domain }) => domain === 'only-with-the-other.example'),
      'the log is behind',
    );
    const args = ['cluster', 'recover', '--confirm-dead', 'gw-1', '--reason', 'burnt'];
    await succeeds(cli(second.settingsFile, ...args));
    await cluster.waitForStatus(second, ({ generation, writable }) => generation === 2 && writable);
    await cluster.waitForDomain(second, 'only-with-the-other.example');
    await addDomain(second, 'second-generation.example');
    await cluster.waitForDomain(third, 'second-generation.example');
    assert.deepEqual((await cluster.status(second)).divergences, []);
  });
});
