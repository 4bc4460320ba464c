/** The cluster status of a standalone gateway. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { type ClusterClient, createClusterClient } from '#node/cluster/administration/client.ts';
import type { ClusterView } from '#node/storage/ledger/cluster-port.ts';
import { until } from '#test/support/gateway/until.ts';
import { type RunningLedger, runningLedger } from '#test/support/node/storage/ledger/running-ledger.ts';

let ledger: RunningLedger;
let cluster: ClusterClient;
const TIMEOUT_MS = 20_000;

before(async () => {
  ledger = await runningLedger();
  cluster = createClusterClient(ledger.layout.ledgerSocket);
});
after(async () => {
  cluster.close();
  await ledger.dispose();
});

describe('a standalone gateway', () => {
  it('is the only member, accepts changes, and runs every background job itself', async () => {
    const view = await cluster.view();
    assert.equal(view.mode, 'single');
    assert.equal(view.quorum, true);
    assert.deepEqual(
      view.members.map((m) => m.node),
      [view.self],
    );
    assert.equal(await cluster.isLeader('crl'), true);
    assert.deepEqual(await cluster.claimSpool('gw-9', 1), { claimed: false, epoch: 1, owner: 'gw-9' });
  });

  it('reports its status again after the ledger restarts', async () => {
    const views: ClusterView[] = [];
    const subscription = cluster.follow((view) => views.push(view));
    await until(
      () => views.length === 1,
      TIMEOUT_MS,
      () => 'the initial cluster view did not arrive',
    );
    await ledger.stop();
    await ledger.start();
    await until(
      () => views.length === 2,
      TIMEOUT_MS,
      () => `${views.length} views`,
    );
    subscription.stop();
    await subscription.done;
  });
});
