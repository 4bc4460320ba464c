/** The counters in the admin UI's menu, by role and when a gateway or a count is missing. */
import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import type { Role } from '#domain/admin/operators/role.ts';
import type { MenuCounters } from '#node/admin/features/monitoring/status/menu-counters.ts';
import { PASSWORD, runningWeb } from '#test/support/node/admin/server/running-web.ts';
import { overrideStatus } from '#test/support/node/admin/server/sample-status.ts';
import { webClient } from '#test/support/node/admin/server/web-client.ts';

async function readCounters(t: TestContext, role: Role, queue: object): Promise<MenuCounters> {
  const web = await runningWeb();
  t.after(() => web.dispose());
  Object.assign(web.services.queue, queue);
  overrideStatus(t, web, { ending: { count: 4, name: 'anna@example.org', endsAtMs: Date.now() } });
  await web.addOperator('carl', ['administrator']);
  await web.admin.mutate('approvals.setPolicy', { acts: ['take-root-key'], reason: 'test' });
  await assert.rejects(
    web.services.authorities.saveKey({ password: PASSWORD }, web.asActor('operator/carl')),
  );
  await web.addOperator(role, [role]);
  const client = webClient(web.url);
  await client.signIn(role, PASSWORD);
  return (await client.query('status.counters')).data as MenuCounters;
}

const QUEUE = {
  listQuarantinedEverywhere: async () => ({ total: 5, kinds: [{ kind: 'sender', mails: 2 }], silent: [] }),
  listQueuedEverywhere: async () => ({ total: 7, silent: ['gateway-2'] }),
};

it('counts what needs attention, and says if a gateway is missing from a count', async (t) => {
  assert.deepEqual(await readCounters(t, 'administrator', QUEUE), {
    quarantined: { count: 3, isPartial: false },
    queued: { count: 7, isPartial: true },
    approvals: { count: 1, isPartial: false },
    approved: { count: 0, isPartial: false },
    expiring: { count: 4, isPartial: false },
    alerts: { count: 2, isPartial: false },
  });
});

it('counts only the lists that the role may see', async (t) => {
  const listVisibleCounters = async (role: Role): Promise<string[]> =>
    Object.entries(await readCounters(t, role, QUEUE)).flatMap(([name, counter]) => (counter ? [name] : []));
  assert.deepEqual(await listVisibleCounters('network-operator'), [
    'quarantined',
    'queued',
    'approvals',
    'approved',
  ]);
  assert.deepEqual(await listVisibleCounters('ca-operator'), ['approvals', 'approved', 'expiring']);
});

it('reports a count that failed as unknown, and keeps the others', async (t) => {
  const listQuarantinedEverywhere = () => Promise.reject(new Error('no disk'));
  const { quarantined, queued } = await readCounters(t, 'administrator', {
    ...QUEUE,
    listQuarantinedEverywhere,
  });
  assert.equal(quarantined, null);
  assert.equal(queued?.count, 7);
});
