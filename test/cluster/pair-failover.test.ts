/**
 * A pair without a witness whose standby takes over by itself. It delivers the dead voter's messages, and the voter
 * does not deliver them again. A switchover then swaps the roles.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { after, before, describe, it } from 'node:test';
import { setTimeout as wait } from 'node:timers/promises';
import { parse } from 'yaml';
import type { QuarantineRow } from '#node/admin/features/mail/queue/queue-types.ts';
import { etcdHasData } from '#node/cluster/membership/etcd/local-etcd.ts';
import { readCounts } from '#node/cluster/shadow/protocol/counts-file.ts';
import { killWithEtcd } from '#test/support/cluster/kill-gateway.ts';
import { addDomain, cli, ScratchCluster, succeeds } from '#test/support/cluster/run-cluster.ts';
import { findOwners, knowsOfDelivery, untilTwoCopies } from '#test/support/cluster/two-copies.ts';
import { acceptMessage, quarantineByRule } from '#test/support/cluster/waiting-messages.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { until } from '#test/support/gateway/until.ts';
import { type NextHop, nextHop } from '#test/support/node/mail/send/next-hop.ts';

const WITHIN_MS = 120_000;
const OWN_DOMAIN = 'ours.example';
const QUARANTINED = `held@${OWN_DOMAIN}`;
const DEFERRED = `later@${OWN_DOMAIN}`;
const DELIVERED = `now@${OWN_DOMAIN}`;
let cluster: ScratchCluster;
let first: Gateway;
let second: Gateway;
let hop: NextHop;
let isDeferring = true;

before(async () => {
  hop = await nextHop({
    on: (line) => (isDeferring && /^RCPT.*later/.test(line) ? '451 4.2.0 not now' : undefined),
  });
  const routes = [{ domain: OWN_DOMAIN, host: '127.0.0.1', port: hop.port, tls: 'none' }];
  cluster = await ScratchCluster.start({
    settings: { send: { routes, retryAfterMs: [500] }, cluster: { takeoverAfterMs: '8s' } },
  });
  await cluster.init();
  await addDomain(cluster.first, OWN_DOMAIN);
  await cluster.join();
  [first, second] = cluster.gateways as [Gateway, Gateway];
  for (const gateway of [first, second]) await cluster.waitUntilHealthy(gateway);
  await quarantineByRule(cluster, [first, second]);
});
after(async () => {
  await cluster?.remove();
  await hop.close();
});

const eventually = (condition: () => boolean | Promise<boolean>): Promise<void> =>
  until(condition, WITHIN_MS, () => cluster.output());
const getRecipients = (subject: string): string[] =>
  hop.mails.flatMap(({ raw, to }) => (raw.includes(`<${subject}@partner.example>`) ? to : [])).sort();
const listQuarantinedIds = async (on: Gateway): Promise<string[]> =>
  (await on.admin.query<QuarantineRow[]>('queue.held')).map(({ spoolId }) => spoolId);
const getCounts = ({ layout }: Gateway) => readCounts(layout.shadowCounts)!;

const switchover = ({ settingsFile }: Gateway, ...args: string[]) =>
  cli(settingsFile, 'cluster', 'switchover', ...args);
const listRoles = async (gateway: Gateway): Promise<string[]> =>
  (await cluster.status(gateway)).members.map(({ role }) => role);

describe('a pair without a witness', () => {
  it("delivers the dead voter's messages once, and keeps quarantined ones quarantined", async () => {
    const mixed = await acceptMessage(first, 'mixed', [QUARANTINED, DEFERRED, DELIVERED]);
    const deferred = await acceptMessage(first, 'deferred', [DEFERRED]);
    await eventually(
      async () => getRecipients('mixed').length === 1 && (await listQuarantinedIds(first)).length === 1,
    );
    await untilTwoCopies([first, second], [mixed, deferred], WITHIN_MS, () => cluster.output());
    await eventually(() => knowsOfDelivery(second, DELIVERED));
    await killWithEtcd(first);
    isDeferring = false;
    await acceptMessage(second, 'meanwhile', [DELIVERED]);
    await eventually(() => getRecipients('mixed').length + getRecipients('deferred').length === 3);
    await eventually(
      async () => getRecipients('meanwhile').length === 1 && (await listQuarantinedIds(second)).length === 1,
    );
    const { takeover, takenOver, possibleDoubles } = getCounts(second);
    assert.equal(takeover?.outlook, 'done');
    assert.equal(takenOver, 2);
    assert.equal(possibleDoubles, 0);
    await assert.rejects(addDomain(second, 'no-fork.example'));

    await first.start();
    await eventually(() => getCounts(second).takenOver === 0 && findOwners([first], deferred).length === 0);
    await untilTwoCopies([first, second], [mixed], WITHIN_MS, () => cluster.output());
    assert.deepEqual(await listQuarantinedIds(first), []);
    assert.deepEqual(await listQuarantinedIds(second), [mixed]);
    assert.deepEqual(getRecipients('mixed'), [DEFERRED, DELIVERED]);
    assert.deepEqual(getRecipients('deferred'), [DEFERRED]);
    assert.deepEqual(getRecipients('meanwhile'), [DELIVERED]);
  });

  for (const order of ['standby', 'voter'] as const)
    it(`delivers the messages of both once after a power cut, if the ${order} starts first`, async () => {
      const pair = order === 'voter' ? [first, second] : [second, first];
      const subjects = [`${order}-early`, `${order}-late`];
      for (const gateway of pair) await cluster.waitUntilHealthy(gateway);
      isDeferring = true;
      const ids = await Promise.all(
        pair.map((gateway, n) => acceptMessage(gateway, subjects[n]!, [DEFERRED])),
      );
      await untilTwoCopies(pair, ids, WITHIN_MS, () => cluster.output());
      await Promise.all(pair.map((gateway) => killWithEtcd(gateway)));
      isDeferring = false;

      await pair[0]!.start();
      await eventually(() => subjects.every((subject) => getRecipients(subject).length > 0));
      await pair[1]!.start();
      for (const gateway of pair) await cluster.waitUntilHealthy(gateway);
      await eventually(() => ids.every((id) => findOwners(pair, id).length === 0));
      for (const subject of subjects) assert.deepEqual(getRecipients(subject), [DEFERRED], subject);
    });

  it('hands the voter role over and back while mail and changes continue', async () => {
    for (const gateway of [first, second]) await cluster.waitUntilHealthy(gateway);
    assert.match(
      (await switchover(first, '--dry-run')).out,
      /gw-2 becomes the voter, and gw-1 becomes its standby/,
    );
    assert.deepEqual(await listRoles(first), ['voter', 'standby']);
    let isSwitching = true;
    const subjects: string[] = [];
    const load = Promise.all(
      [first, second].map(async (gateway, index) => {
        for (let n = 0; isSwitching; n++) {
          await addDomain(gateway, `during-${index}-${n}.example`);
          await acceptMessage(gateway, `during-${index}-${n}`, [DELIVERED]);
          subjects.push(`during-${index}-${n}`);
          await wait(300);
        }
      }),
    );
    load.catch(() => {}); // Awaited below.
    try {
      const { out } = await succeeds(switchover(first, '--reason', 'maintenance'));
      assert.match(out, /gw-2 is the voter, and gw-1 is its standby/);
      assert.equal(etcdHasData(first.layout, 1), false);
      assert.match((await switchover(second, '--to', 'gw-2', '--reason', 'again')).out, /already the voter/);
      // No command watches this switchover, as after an interrupted command.
      await second.admin.mutate('cluster.switchover', { member: 'gw-1', reason: 'and back' });
      await cluster.waitForStatus(
        second,
        (status) => status.switchover === null && status.members[1]?.role === 'standby',
      );
    } finally {
      isSwitching = false;
    }
    await load;
    assert.deepEqual(await listRoles(first), ['voter', 'standby']);
    await eventually(() => subjects.every((subject) => getRecipients(subject).length === 1));
  });

  it('undoes a switchover if etcd cannot run on the standby', async () => {
    const { clientPort } = parse(readFileSync(second.settingsFile, 'utf8')).cluster.etcd;
    const portOccupant = createServer((socket) => socket.destroy());
    await once(portOccupant.listen(clientPort, '127.0.0.1'), 'listening');
    const { code, error } = await switchover(second, '--reason', 'port in use').finally(() =>
      portOccupant.close(),
    );
    assert.equal(code, 1);
    assert.match(error, /The switchover was undone, and the roles are unchanged: etcd does not run on gw-2/);
    assert.deepEqual(await listRoles(second), ['voter', 'standby']);
    await addDomain(second, 'after-the-attempt.example');
  });

  it('lets the voter leave after a switchover', async () => {
    const leave = () => cli(first.settingsFile, 'cluster', 'leave', '--reason', 'retired');
    assert.match((await leave()).error, /sealgate cluster switchover/);
    await succeeds(switchover(second, '--reason', 'retire gw-1'));
    await succeeds(leave());
    await killWithEtcd(first);
    await cluster.waitUntilSoleMember(second);
    await addDomain(second, 'alone.example');
    assert.equal((await listQuarantinedIds(second)).length, 1);
  });
});
