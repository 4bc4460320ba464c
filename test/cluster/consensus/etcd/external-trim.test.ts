/** Trimming a log in an external etcd, as a user that may only read and write under its own prefix. */
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { trimLog } from '#consensus/replicated/trim-log.ts';
import { eventually, ScratchCluster } from '#test/support/consensus/replicated/scratch-cluster.ts';
import { CLUSTER, draft } from '#test/support/consensus/scratch-log.ts';
import { OperatorsEtcd } from './operators-etcd.ts';

const PREFIX = '/tenants/sealgate/';
let etcd: OperatorsEtcd;
let cluster: ScratchCluster | undefined;

before(async () => {
  etcd = await OperatorsEtcd.start();
});
after(async () => {
  await cluster?.dispose();
  await etcd?.remove();
});

it('deletes the events that all gateways have, leaves other keys alone, and makes no administrative calls', async () => {
  const otherTenant = etcd.members.quorum({ prefix: '/tenants/' });
  const value = Buffer.from('theirs');
  await otherTenant.txn({ compare: [], success: [{ type: 'put', key: 'other/key', value }] });
  const credentials = await etcd.user('sealgate', PREFIX);
  const createClient = () => etcd.members.quorum({ credentials, prefix: `${PREFIX}gen1/` });
  const callsBefore = await etcd.operatorsCalls();
  cluster = await ScratchCluster.form(createClient);
  const timing = { pollMs: 200, ackMs: 100, checkpointEvents: 10 };
  for (let i = 0; i < 2; i++) await cluster.join({ timing, mode: 'client' });
  const [first, second] = cluster.gateways;
  for (let n = 0; n < 25; n++) await first!.log.append([draft('thing/1')], { expect: 'any' });
  await eventually('the second gateway has all events', () => second!.log.status().localHead === 25n);
  const quorum = createClient();
  const trim = () =>
    trimLog({
      quorum,
      clusterId: CLUSTER,
      keys: cluster!.keys,
      compact: false,
      timeoutMs: 10_000,
      gateways: ['gateway-1', 'gateway-2'],
      nowMs: Date.now(),
      retainedEvents: 2n,
    });
  await eventually('a checkpoint of both lets the floor rise', async () => (await trim()).floor === 20n);
  const { values } = await quorum.range({ key: 'events/', end: 'events0', keysOnly: true });
  assert.equal(values.length, 5);
  assert.equal((await otherTenant.range({ key: 'other/key' })).values.length, 1);
  assert.deepEqual(await etcd.operatorsCalls(), callsBefore);
  await quorum.compact(1n).catch(() => {}); // etcd 3.4 lets any user compact, so the counter would have shown such a call.
  assert.equal((await etcd.operatorsCalls()).Compact, callsBefore.Compact! + 1);
});
