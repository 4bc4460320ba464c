/**
 * A second site joins, the operator chooses that a cut-off site accepts mail, and the site goes on when it is cut off.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { dirname } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { readCounts } from '#node/cluster/shadow/protocol/counts-file.ts';
import { watchSpoolPolicy } from '#node/cluster/shadow/protocol/spool-policy.ts';
import { addDomain, cli, ScratchCluster, succeeds } from '#test/support/cluster/run-cluster.ts';
import { acceptMessage } from '#test/support/cluster/waiting-messages.ts';
import { Wires } from '#test/support/cluster/wires.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { until } from '#test/support/gateway/until.ts';
import { type NextHop, nextHop } from '#test/support/node/mail/send/next-hop.ts';

const WITHIN_MS = 180_000;
const OWN_DOMAIN = 'ours.example';
const wires = new Wires();
let cluster: ScratchCluster;
let hop: NextHop;

before(async () => {
  hop = await nextHop();
  const routes = [{ domain: OWN_DOMAIN, host: '127.0.0.1', port: hop.port, tls: 'none' }];
  const settings = { send: { routes }, spool: { selfFenceGraceMs: 5000 } };
  cluster = await ScratchCluster.start({ wires, settings });
  await cluster.init();
  await addDomain(cluster.first, OWN_DOMAIN);
});
after(async () => {
  await cluster?.remove();
  await hop.close();
});

const eventually = (condition: () => boolean): Promise<void> =>
  until(condition, WITHIN_MS, () => cluster.output());
const getFolder = ({ settingsFile }: Gateway): string => dirname(settingsFile);
const countArrivals = (subject: string): number =>
  hop.mails.filter(({ raw }) => raw.includes(`<${subject}@partner.example>`)).length;

async function assertDelivers(gateway: Gateway, subject: string): Promise<void> {
  await acceptMessage(gateway, subject, [`now@${OWN_DOMAIN}`]);
  await eventually(() => countArrivals(subject) > 0);
}

const waitForShadowMode = (mode: string): Promise<void> =>
  eventually(() =>
    cluster.gateways.every(
      ({ layout }) => watchSpoolPolicy(layout.spoolPolicy, () => {}).current()?.shadow === mode,
    ),
  );

describe('a cluster with two sites', () => {
  it('reports that --when-cut-off is still undecided if the second site joins without it', async () => {
    const { out } = await succeeds(cli(cluster.first.settingsFile, 'cluster', 'token'));
    assert.match(out, /--when-cut-off[\s\S]*accept .*one copy[\s\S]*defer .*retry later/);
    const joined = await cluster.joinAt('south', await cluster.token('gateway'));
    assert.match(joined.out, /the choice of what a cut-off site does is still open/);
    await cluster.waitForStatus(cluster.first, ({ advice }) =>
      advice.some((text) => text.includes('cut-off site')),
    );
  });

  it('applies the --when-cut-off of a joining gateway to all gateways', async () => {
    const joined = await cluster.joinAt('south', [
      ...(await cluster.token('gateway')),
      '--when-cut-off',
      'accept',
    ]);
    assert.match(joined.out, /spool.shadow: prefer/);
    await waitForShadowMode('prefer');
    for (const gateway of cluster.gateways)
      await cluster.waitForStatus(
        gateway,
        ({ isCutOffChoiceOpen, advice }) => !isCutOffChoiceOpen && !advice.join().includes('cut-off site'),
      );
    for (const gateway of cluster.gateways) await cluster.waitUntilHealthy(gateway);
  });

  it('accepts and delivers mail at both sites while the link is cut', async () => {
    const [north, ...south] = cluster.gateways as [Gateway, Gateway, Gateway];
    wires.isolate(getFolder(north));
    for (const gateway of south) await cluster.waitForStatus(gateway, ({ writable }) => !writable);
    await Promise.all(cluster.gateways.map((gateway, n) => assertDelivers(gateway, `apart-${n}`)));
    wires.isolate(getFolder(south[0]));
    await assertDelivers(south[0], 'alone');
    wires.heal();
    for (const gateway of cluster.gateways) await cluster.waitUntilHealthy(gateway);
    await eventually(() =>
      cluster.gateways.every(({ layout }) => readCounts(layout.shadowCounts)?.returning === false),
    );
    for (const subject of ['apart-0', 'apart-1', 'apart-2', 'alone'])
      assert.equal(countArrivals(subject), 1, subject);
  });

  it('changes the behaviour when a later token is created with --when-cut-off defer', async () => {
    const { out } = await succeeds(
      cli(cluster.first.settingsFile, 'cluster', 'token', '--when-cut-off', 'defer'),
    );
    assert.match(out, /spool.shadow: require/);
    await waitForShadowMode('require');
  });
});
