/**
 * How a pair of real gateways without a witness reports its condition. For a cluster of three, see leaving.test.ts.
 *
 * @story
 */

import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { after, before, describe, it } from 'node:test';
import type { ClusterStatus } from '#node/admin/features/system/cluster/cluster-types.ts';
import type { MessagePage } from '#node/history/traces/queries/cluster-traces.ts';
import { killWithEtcd } from '#test/support/cluster/kill-gateway.ts';
import { addDomain, ScratchCluster } from '#test/support/cluster/run-cluster.ts';
import { freePort } from '#test/support/free-port.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { until } from '#test/support/gateway/until.ts';
import { assertReportsCondition } from './assert-condition.ts';

const WITHIN_MS = 120_000;
let cluster: ScratchCluster;
let voter: Gateway;
let standby: Gateway;

before(async () => {
  cluster = await ScratchCluster.start();
  await cluster.init();
  voter = cluster.first;
  standby = await cluster.join('standby');
  for (const gateway of [voter, standby]) await cluster.waitUntilHealthy(gateway);
});
after(() => cluster?.remove());

describe('a pair without a witness', () => {
  it('is healthy while both gateways are up', async () => {
    for (const gateway of [voter, standby]) {
      const { ready } = await assertReportsCondition(cluster, gateway, 'well', null);
      assert.ok(ready);
    }
  });

  it('reports that mail and new events are not replicated while the standby is down', async () => {
    await killWithEtcd(standby);
    await assertReportsCondition(cluster, voter, 'one-copy', /Mail is not replicated/);
    await addDomain(voter, 'alone.example');
    const reported = await assertReportsCondition(
      cluster,
      voter,
      'one-copy',
      /Event log notice: the standby is away; [1-9]\d* events are stored on this gateway only/,
    );
    assert.ok(reported.ready);
    assert.ok(reported.alarms.includes('log-notice'), String(reported.alarms));
    assert.match(await (await fetch(`${voter.webUrl}/metrics`)).text(), /^sealgate_log_notice 1$/m);
    await standby.start();
    await assertReportsCondition(cluster, voter, 'well', null);
  });

  it('finds a standby that has moved, by the address in its settings', async () => {
    const oldAddress = (await cluster.status(voter)).members.find(
      ({ role }) => role === 'standby',
    )!.peerAddress;
    const newAddress = `127.0.0.1:${await freePort()}`;
    const getPort = (address: string): string => address.slice(address.lastIndexOf(':') + 1);
    await standby.stop();
    const settings = readFileSync(standby.settingsFile, 'utf8');
    writeFileSync(standby.settingsFile, settings.replaceAll(getPort(oldAddress), getPort(newAddress)));
    await standby.start();
    const isStandbyAtNewAddress = ({ members }: ClusterStatus): boolean =>
      members.some((m) => m.role === 'standby' && m.peerAddress === newAddress && m.alive);
    await cluster.waitForStatus(voter, isStandbyAtNewAddress);
    const isStandbyResponding = async (): Promise<boolean> => {
      const { silent } = await voter.admin.query<MessagePage>('mails.list', {
        search: 'nobody@partner.example',
      });
      return silent.length === 0;
    };
    await until(isStandbyResponding, WITHIN_MS, () => cluster.output());
    await assertReportsCondition(cluster, voter, 'well', null);
  });

  it('reports on the standby that the voter is down, stays ready, and rejects changes', async () => {
    await killWithEtcd(voter);
    const reported = await assertReportsCondition(
      cluster,
      standby,
      'pair-apart',
      /is unreachable: no changes can be made/,
    );
    assert.ok(reported.ready);
    await assert.rejects(
      addDomain(standby, 'nobody-agrees.example'),
      /Changes cannot be saved at the moment/,
    );
  });
});
