/** Without a majority, exactly one of the gateways that reach each other sends the cluster-wide alerts. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { isAlertLeader } from '#node/admin/features/monitoring/alerts/alert-leader.ts';
import type { ClusterView } from '#node/storage/ledger/cluster-port.ts';

const report = { hasQuorum: false, isDiskFull: false, runLevel: 'running' } as const;

it('chooses the reachable gateway with the lowest ID to send the alerts', async () => {
  const reachable = ['b', 'c'];
  const isLeader = (self: string): Promise<boolean> => {
    const probes = ['a', 'b', 'c', 'd', 'e']
      .filter((node) => node !== self)
      .map((node) => {
        const isResponsive = reachable.includes(node);
        return { node, isResponsive, clockOffsetMs: null, report: isResponsive ? report : null };
      });
    const view = async () => ({ mode: 'voter', self, quorum: false }) as ClusterView;
    return isAlertLeader(
      { view, isLeader: () => assert.fail('there is no lock') },
      { probes: async () => probes },
    );
  };
  assert.equal(await isLeader('b'), true);
  assert.equal(await isLeader('c'), false);
});
