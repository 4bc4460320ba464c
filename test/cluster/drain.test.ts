/**
 * Deferred and quarantined messages survive the removal of their gateway. Uses real gateways and a real etcd.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { after, before, describe, it } from 'node:test';
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import type { QuarantineRow, QueueRow } from '#node/admin/features/mail/queue/queue-types.ts';
import { addDomain, cli, ScratchCluster, succeeds } from '#test/support/cluster/run-cluster.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { type NextHop, nextHop } from '#test/support/node/mail/send/next-hop.ts';
import { runningCommand } from './running-command.ts';

const WITHIN_MS = 120_000;
const DOMAIN = 'ours.example';
const BOUNCED_DOMAIN = 'given-up.example';
const CATCH_ALL: RuleSet['rules'][number] = {
  name: 'rest',
  when: { always: true },
  passes: [{ actions: [{ do: 'nothing' }] }],
};
const REVIEW: RuleSet['rules'][number] = {
  name: 'review',
  when: { recipient: 'review@*' },
  passes: [{ actions: [{ do: 'hold' }] }],
};
const DEFERRAL_REPLY = '451 4.2.0 not now';
const DEFERRED_SUBJECTS = ['first', 'second', 'third'];

let cluster: ScratchCluster;
let remaining: Gateway;
let leaving: Gateway;
let remainingHop: NextHop;
let leavingHop: NextHop;
let senderHop: NextHop;

const settingsWith = (hop: NextHop, forSender = hop): Record<string, object> => ({
  send: {
    routes: Object.entries({ [DOMAIN]: hop, [BOUNCED_DOMAIN]: hop, 'partner.example': forSender }).map(
      ([domain, { port }]) => ({ domain, host: '127.0.0.1', port, tls: 'none' }),
    ),
    retryAfterMs: [500, 3_600_000],
  },
});

before(async () => {
  remainingHop = await nextHop();
  leavingHop = await nextHop({ on: (line) => (line.startsWith('RCPT') ? DEFERRAL_REPLY : undefined) });
  senderHop = await nextHop();
  cluster = await ScratchCluster.start({ settings: settingsWith(remainingHop, senderHop) });
  await cluster.init();
  remaining = cluster.first;
  leaving = await cluster.join('gateway', remaining, settingsWith(leavingHop));
  for (const domain of [BOUNCED_DOMAIN, DOMAIN]) await addDomain(remaining, domain);
  await publish([
    { name: 'by hand', when: { recipient: 'byhand@*' }, passes: [{ actions: [{ do: 'hold' }] }] },
    REVIEW,
    CATCH_ALL,
  ]);
  await cluster.waitForDomain(leaving, DOMAIN);
  await cluster.waitUntilHealthy(remaining);
  await until(
    () => existsSync(leaving.layout.spoolPolicy),
    WITHIN_MS,
    () => cluster.output(),
  );
});
after(async () => {
  await cluster?.remove();
  await remainingHop.close();
  await leavingHop.close();
  await senderHop.close();
});

async function publish(rules: RuleSet['rules']): Promise<void> {
  const { version } = await remaining.admin.query<{ version: number }>('policy.state');
  await remaining.admin.mutate('policy.saveDraft', { book: { version: 1, commands: {}, rules }, version });
  await remaining.admin.mutate('policy.publish', { version: version + 1, reason: 'test' });
}

/** Retries until the listener knows the domain. */
async function submitMessage(subject: string, ...names: string[]): Promise<void> {
  const to = names.map((name) => (name.includes('@') ? name : `${name}@${DOMAIN}`));
  const mail = `From: a@partner.example\r\nSubject: ${subject}.\r\n\r\n${subject}\r\n`;
  const trySubmit = (): Promise<boolean> =>
    submit(leaving.outsidePort, { from: 'a@partner.example', to, mail }).then(Boolean, () => false);
  await until(trySubmit, WITHIN_MS, () => cluster.output());
}

const listQuarantined = (on: Gateway): Promise<QuarantineRow[]> =>
  on.admin.query<QuarantineRow[]>('queue.held');

/** `<subject> <recipient>`, in order. */
const listDeliveries = ({ mails }: NextHop): string[] =>
  mails
    .flatMap(({ raw, to }) => {
      const subject = /^Subject: (\w+)\./m.exec(raw.toString('latin1'))?.[1] ?? '';
      return to.map((recipient) => `${subject} ${recipient.split('@')[0]}`);
    })
    .sort();

describe('a gateway that is removed while it is running', () => {
  it('hands over its messages first, even if the command is killed, and each is delivered once', async () => {
    for (const subject of DEFERRED_SUBJECTS) await submitMessage(subject, 'b');
    await submitMessage('waits', 'byhand');
    await submitMessage('stopped', 'stopped');
    await submitMessage('bounced', `b@${BOUNCED_DOMAIN}`);
    await submitMessage('both', 'b', 'byhand');
    await submitMessage('released', 'review');
    let last = '';
    const isSettled = async (): Promise<boolean> => {
      const rows = await leaving.admin.query<QueueRow[]>('queue.list');
      const quarantined = await listQuarantined(leaving);
      last = JSON.stringify([rows, quarantined]);
      return rows.length === 6 && !rows.some((row) => row.isUnprocessed) && quarantined.length === 3;
    };
    await until(isSettled, WITHIN_MS, () => `${last}\n${cluster.output()}`);
    const rows = await leaving.admin.query<QueueRow[]>('queue.list');
    const { queueId } = rows.find(({ recipients }) => recipients.includes(`stopped@${DOMAIN}`))!;
    await succeeds(cli(leaving.settingsFile, 'queue', 'stop', queueId, '--reason', 'wrong price'));
    await succeeds(
      cli(leaving.settingsFile, 'queue', 'bounce', '--domain', BOUNCED_DOMAIN, '--reason', 'closed'),
    );
    // The other gateway's rules would quarantine the released message, and deliver the quarantined ones.
    const { holdId } = (await listQuarantined(leaving)).find(({ rule }) => rule === REVIEW.name)!;
    await leaving.admin.mutate('queue.actOnHeld', {
      act: 'pastRule',
      holdIds: [holdId],
      reason: 'read',
      text: '',
    });
    await publish([REVIEW, CATCH_ALL]);
    const command = runningCommand(remaining, 'cluster', 'remove', 'gw-2', '--reason', 'old machine');
    await command.waitForOutput(/continues even if you interrupt this command/);
    await command.kill();
    const { members } = await cluster.waitUntilSoleMember(remaining);
    assert.deepEqual(
      members.map(({ name }) => name),
      ['gw-1'],
    );
    const all = [...DEFERRED_SUBJECTS, 'both']
      .map((subject) => `${subject} b`)
      .concat('released review')
      .sort();
    await until(
      () => listDeliveries(remainingHop).length >= all.length,
      WITHIN_MS,
      () => `${listDeliveries(remainingHop)}\n${cluster.output()}`,
    );
    assert.deepEqual(listDeliveries(remainingHop), all);
    assert.deepEqual(leavingHop.mails, []);
    await assert.rejects(
      submit(leaving.outsidePort, { from: 'a@b.example', to: [`b@${DOMAIN}`], mail: 'x' }),
      /421/,
    );
  });

  it('hands its quarantined messages to the other gateway, where they can be released', async () => {
    await until(
      async () => (await listQuarantined(remaining)).length === 2,
      WITHIN_MS,
      () => cluster.output(),
    );
    for (const { holdId } of await listQuarantined(remaining))
      await remaining.admin.mutate('queue.release', { holdId });
    const expected = ['both byhand', 'waits byhand'];
    await until(
      () => expected.every((delivery) => listDeliveries(remainingHop).includes(delivery)),
      WITHIN_MS,
      () => `${listDeliveries(remainingHop)}\n${cluster.output()}`,
    );
    assert.equal(listDeliveries(remainingHop).length, 7);
    assert.deepEqual(leavingHop.mails, []);
  });

  it('hands over a bounce that it could not deliver, which the other gateway sends once', async () => {
    await until(
      () => senderHop.mails.length > 0,
      WITHIN_MS,
      () => cluster.output(),
    );
    assert.deepEqual(
      senderHop.mails.map(({ raw, to }) => ({ to, namesRecipient: raw.includes(`b@${BOUNCED_DOMAIN}`) })),
      [{ to: ['a@partner.example'], namesRecipient: true }],
    );
  });

  it('hands over a message that is on hold, which stays on hold until an operator retries it', async () => {
    const [row, ...others] = (await remaining.admin.query<QueueRow[]>('queue.list')).filter(
      ({ nextAttemptMs }) => nextAttemptMs === null,
    );
    assert.deepEqual(others, []);
    await succeeds(cli(remaining.settingsFile, 'queue', 'retry', row!.queueId));
    await until(
      () => listDeliveries(remainingHop).includes('stopped stopped'),
      WITHIN_MS,
      () => cluster.output(),
    );
  });
});
