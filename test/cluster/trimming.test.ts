/**
 * etcd holds only recent events. Events that every gateway has are trimmed. A gateway that is down for too long does
 * not block trimming, and catches up from another gateway when it returns.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { stopEtcdMembers } from '#test/support/cluster/process-watchdog.ts';
import { addDomain, cli, ScratchCluster } from '#test/support/cluster/run-cluster.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';

const CHANGES = 40;
const KEPT = 10;
const SILENT_MS = 15_000; // Longer than the 5 s interval at which gateways acknowledge changes.
let cluster: ScratchCluster;
let third: Gateway;

before(async () => {
  const log = { keptEvents: KEPT, checkpointEvents: 5, silentMs: SILENT_MS, trimEveryMs: 500 };
  cluster = await ScratchCluster.voters(3, { settings: { cluster: { log } } });
  [, , third] = cluster.gateways as [Gateway, Gateway, Gateway];
});
after(() => cluster?.remove());

const readFloor = async (gateway: Gateway): Promise<number> =>
  Number((await cluster.status(gateway)).room?.floor ?? -1);

describe("a cluster's etcd", () => {
  it('drops the events that all gateways have, except the newest', async () => {
    for (let i = 0; i < CHANGES; i++) await addDomain(cluster.first, `all-${i}.example`);
    const { room } = await cluster.waitForStatus(
      cluster.first,
      ({ room: now }) => Number(now?.floor) >= Number(now?.head) - KEPT - 5,
    );
    assert.ok(Number(room?.head) - Number(room?.floor) >= KEPT);
    const { out } = await cli(cluster.first.settingsFile, 'cluster');
    assert.match(out, /etcd holds the events after \d+ up to \d+: /);
  });

  it('waits a limited time for a gateway that is down, which later catches up from another', async () => {
    await third.stop('SIGKILL');
    await stopEtcdMembers(third.layout);
    const thirdPosition = (await cluster.status(cluster.first)).members.find(
      ({ name }) => name === 'gw-3',
    )?.position;
    for (let i = 0; i < CHANGES; i++) await addDomain(cluster.first, `more-${i}.example`);
    await cluster.waitForStatus(cluster.first, ({ room }) => Number(room?.floor) > Number(thirdPosition));
    const floor = await readFloor(cluster.first);
    assert.ok(
      floor > Number(thirdPosition),
      `etcd is trimmed up to ${floor}, and the gateway is at ${thirdPosition}`,
    );
    await third.start();
    for (const i of [0, CHANGES - 1]) await cluster.waitForDomain(third, `more-${i}.example`);
    await addDomain(third, 'level-again.example');
    await cluster.waitForDomain(cluster.first, 'level-again.example');
  });
});
