/** Deriving the cluster's condition from member availability and from what blocks changes, and its effect on health. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { WriteBlocker } from '#consensus/event-log.ts';
import type { GatewayRole } from '#domain/cluster/gateway-role.ts';
import { isReady, statusAlerts } from '#node/admin/features/monitoring/status/status-alerts.ts';
import { clusterCondition } from '#node/admin/features/system/cluster/cluster-condition.ts';
import { SCAN_PENDING } from '#node/platform/fetch/scanners/port.ts';
import {
  degraded,
  pairWithWitness,
  single,
  summariseCluster,
} from '#test/support/node/admin/server/fake-cluster/cluster-states.ts';
import { healthy } from '#test/support/node/admin/server/sample-status.ts';

type Availability = 'up' | 'down' | 'unknown';

/** Takes members such as `voter up, witness down`. The first is this gateway. */
function deriveCondition(
  members: string,
  overrides: { writeBlocker?: WriteBlocker; shadow?: 'require' | 'prefer' | 'off'; refusing?: boolean } = {},
): string {
  const alive: Record<Availability, boolean | null> = { up: true, down: false, unknown: null };
  return clusterCondition({
    self: '0',
    members: members.split(', ').map((text, index) => {
      const [role, availability] = text.split(' ') as [GatewayRole, Availability];
      return { node: String(index), role, alive: alive[availability] };
    }),
    writeBlocker: overrides.writeBlocker ?? null,
    shadow: overrides.shadow ?? 'prefer',
    refusing: overrides.refusing ?? false,
  });
}

describe('the condition of a cluster', () => {
  it('is healthy while all members are up', () => {
    assert.equal(deriveCondition('voter up'), 'alone');
    assert.equal(deriveCondition('voter up, standby up'), 'well');
    assert.equal(deriveCondition('voter up, voter up, witness up'), 'well');
    assert.equal(deriveCondition('gateway up, voter up, witness unknown'), 'well');
  });

  it('names a gateway that is down while another can hold second copies', () => {
    assert.equal(deriveCondition('voter up, voter down, voter up', { shadow: 'require' }), 'gateway-gone');
    assert.equal(deriveCondition('voter up, voter down, voter up, witness down'), 'gateway-gone');
  });

  it('names a witness that is down', () => {
    assert.equal(deriveCondition('voter up, voter up, witness down'), 'witness-gone');
  });

  it('reports a single copy when the other gateway of a pair is down', () => {
    assert.equal(deriveCondition('voter up, voter down, witness up'), 'one-copy');
    assert.equal(deriveCondition('voter up, standby down'), 'one-copy');
  });

  it('reports that no mail is accepted if a second copy is required, and no problem if none is wanted', () => {
    assert.equal(
      deriveCondition('voter up, voter down, witness up', { shadow: 'require' }),
      'no-second-copy',
    );
    assert.equal(deriveCondition('voter up, voter down, witness up', { shadow: 'off' }), 'gateway-gone');
  });

  it('distinguishes a pair without a witness from a lost majority', () => {
    const writeBlocker = 'no-quorum';
    assert.equal(deriveCondition('standby up, voter unknown', { writeBlocker }), 'pair-apart');
    assert.equal(deriveCondition('voter up, standby unknown', { writeBlocker }), 'no-majority');
    assert.equal(
      deriveCondition('voter up, voter unknown, witness unknown', { writeBlocker }),
      'no-majority',
    );
  });

  it('reports that no mail is accepted if a second copy is required and no gateway responds', () => {
    const facts = { writeBlocker: 'no-quorum', shadow: 'require' } as const;
    const members = 'voter up, voter unknown, voter unknown';
    assert.equal(deriveCondition(members, { ...facts, refusing: true }), 'cut-off');
    assert.equal(deriveCondition(members, facts), 'no-majority');
  });

  it('is "superseded" if the gateway is fenced and rejects mail, and "changes-stopped" for other write blockers', () => {
    assert.equal(
      deriveCondition('voter up, voter unknown', { writeBlocker: 'fenced', refusing: true }),
      'superseded',
    );
    assert.equal(deriveCondition('voter up, voter unknown', { writeBlocker: 'fenced' }), 'changes-stopped');
    assert.equal(deriveCondition('voter up, voter up', { writeBlocker: 'disk' }), 'changes-stopped');
    assert.equal(
      deriveCondition('voter up, voter up', { writeBlocker: 'quorum-altered' }),
      'changes-stopped',
    );
  });
});

describe('health in a cluster', () => {
  const getStatus = (cluster: typeof pairWithWitness) => {
    const log = { ...healthy.log!, writable: cluster.writable, reason: cluster.reason };
    return { ...healthy, log, cluster: summariseCluster(cluster) };
  };

  it('has no alert while the cluster is healthy', () => {
    assert.deepEqual(statusAlerts(getStatus(pairWithWitness), Date.now()), []);
  });

  it('does not claim that a removed gateway has the only copy of its messages', () => {
    const copies = { unmirrored: 3, possibleDoubles: 0 } as typeof healthy.copies;
    const getCodes = (cluster: typeof pairWithWitness): string[] =>
      statusAlerts({ ...getStatus(cluster), copies }, Date.now()).map(({ code }) => code);
    assert.deepEqual(getCodes(pairWithWitness), ['mails-uncopied']);
    assert.deepEqual(getCodes({ ...pairWithWitness, condition: 'superseded' }), ['superseded']);
  });

  it('scopes the alert about duplicates to the cluster only if all of them are confirmed', () => {
    const getAlertScope = (confirmed: number) => {
      const duplicates = { confirmed, ids: ['a', 'b'] };
      const copies = { unmirrored: 0, possibleDoubles: 2, duplicates } as typeof healthy.copies;
      return statusAlerts({ ...getStatus(pairWithWitness), copies }, Date.now())[0]?.of;
    };
    assert.equal(getAlertScope(2), 'cluster');
    assert.equal(getAlertScope(1), 'gateway');
  });

  for (const [condition, cluster] of Object.entries(degraded)) {
    it(`has one alert in the condition "${condition}"`, () => {
      const alerts = statusAlerts(getStatus(cluster), Date.now());
      const code = condition === 'changes-stopped' ? 'log-not-writable' : condition;
      assert.deepEqual(
        alerts.map((alert) => alert.code),
        [code],
      );
      assert.equal(alerts[0]?.facts.reason, cluster.reason);
    });

    it(`is ready in the condition "${condition}" only if mail is accepted`, () => {
      assert.equal(isReady(getStatus(cluster)), condition !== 'no-second-copy' && condition !== 'cut-off');
    });
  }

  it('reports when etcd retains too many events, and for which gateway', () => {
    const room = { ...pairWithWitness.room!, bytes: 700 * 1024 * 1024, isLarge: true, heldBy: 'gw-2 at 12' };
    const [alert] = statusAlerts(getStatus({ ...pairWithWitness, room }), Date.now());
    assert.equal(alert?.code, 'engine-large');
    assert.deepEqual(alert?.facts, { megabytes: 700, quota: 2048, heldBy: 'gw-2 at 12' });
  });

  it('reports a notice from the log in addition to the condition, in a cluster and standalone', () => {
    const notice = 'the standby is away; 3 events are stored on this gateway only';
    for (const cluster of [degraded['one-copy'], single]) {
      const status = getStatus(cluster);
      const alerts = statusAlerts({ ...status, log: { ...status.log, notice } }, Date.now());
      const { code, severity, facts } = alerts.at(-1)!;
      assert.deepEqual(
        { code, severity, facts },
        { code: 'log-notice', severity: 'amber', facts: { notice } },
      );
    }
  });

  it('has a text of its own for messages that wait for a virus scan', () => {
    const pipeline = { facts: 0, waits: [{ reason: `${SCAN_PENDING}: no scanner is configured`, mails: 2 }] };
    const [alert] = statusAlerts({ ...getStatus(pairWithWitness), line: pipeline }, Date.now());
    assert.match(
      alert?.sentence ?? '',
      /^2 messages are waiting for a virus scan\. .*no scanner is configured\.$/,
    );
  });

  it('reports what is waiting in the pipeline, by reason', () => {
    const pipeline = { facts: 2, waits: [{ reason: 'no quorum', mails: 3 }] };
    const alerts = statusAlerts({ ...getStatus(pairWithWitness), line: pipeline }, Date.now());
    assert.deepEqual(
      alerts.map(({ code, facts }) => ({ code, count: facts.count })),
      [
        { code: 'mails-waiting', count: 3 },
        { code: 'facts-waiting', count: 2 },
      ],
    );
  });

  it('reports that a departing gateway is not ready', () => {
    const counts = { mirrored: 0, unmirrored: 0, held: 0, adopted: 0, possibleDoubles: 0, returning: false };
    const leaving = {
      ...getStatus(pairWithWitness),
      copies: { ...counts, heldFor: [], takeover: null, takenOver: 0, leaving: true, refusing: false },
    };
    assert.equal(statusAlerts(leaving, Date.now())[0]?.code, 'gateway-leaving');
    assert.equal(isReady(leaving), false);
  });

  it('names the members that are down', () => {
    assert.equal(statusAlerts(getStatus(degraded['gateway-gone']), Date.now())[0]?.facts.names, 'gw-2');
  });
});
