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
const GIVEN_UP = 'given-up.example';
const REST: RuleSet['rules'][number] = {
  name: 'rest',
  when: { always: true },
  passes: [{ actions: [{ do: 'nothing' }] }],
};
const REVIEW: RuleSet['rules'][number] = {
  name: 'review',
  when: { recipient: 'review@*' },
  passes: [{ actions: [{ do: 'hold' }] }],
};
const LATER = '451 4.2.0 not now';
const DEFERRED = ['first', 'second', 'third'];

let cluster: ScratchCluster;
let stays: Gateway;
let leaves: Gateway;
let ofStays: NextHop;
let ofLeaves: NextHop;
let ofSender: NextHop;

const settingsWith = (hop: NextHop, forSender = hop): Record<string, object> => ({
  send: {
    routes: Object.entries({ [DOMAIN]: hop, [GIVEN_UP]: hop, 'partner.example': forSender }).map(
      ([domain, { port }]) => ({ domain, host: '127.0.0.1', port, tls: 'none' }),
    ),
    retryAfterMs: [500, 3_600_000],
  },
});

before(async () => {
  ofStays = await nextHop();
  ofLeaves = await nextHop({ on: (line) => (line.startsWith('RCPT') ? LATER : undefined) });
  ofSender = await nextHop();
  cluster = await ScratchCluster.start({ settings: settingsWith(ofStays, ofSender) });
  await cluster.init();
  stays = cluster.first;
  leaves = await cluster.join('gateway', stays, settingsWith(ofLeaves));
  for (const domain of [GIVEN_UP, DOMAIN]) await addDomain(stays, domain);
  await publish([
    { name: 'by hand', when: { recipient: 'byhand@*' }, passes: [{ actions: [{ do: 'hold' }] }] },
    REVIEW,
    REST,
  ]);
  await cluster.waitForDomain(leaves, DOMAIN);
  await cluster.waitUntilHealthy(stays);
  await until(
    () => existsSync(leaves.layout.spoolPolicy),
    WITHIN_MS,
    () => cluster.output(),
  );
});
after(async () => {
  await cluster?.remove();
  await ofStays.close();
  await ofLeaves.close();
  await ofSender.close();
});

async function publish(rules: RuleSet['rules']): Promise<void> {
  const { version } = await stays.admin.query<{ version: number }>('policy.state');
  await stays.admin.mutate('policy.saveDraft', { book: { version: 1, commands: {}, rules }, version });
  await stays.admin.mutate('policy.publish', { version: version + 1, reason: 'test' });
}

/** Retries until the listener knows the domain. */
async function submitMessage(subject: string, ...names: string[]): Promise<void> {
  const to = names.map((name) => (name.includes('@') ? name : `${name}@${DOMAIN}`));
  const mail = `From: a@partner.example\r\nSubject: ${subject}.\r\n\r\n${subject}\r\n`;
  const sent = (): Promise<boolean> =>
    submit(leaves.outsidePort, { from: 'a@partner.example', to, mail }).then(Boolean, () => false);
  await until(sent, WITHIN_MS, () => cluster.output());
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
    for (const subject of DEFERRED) await submitMessage(subject, 'b');
    await submitMessage('waits', 'byhand');
    await submitMessage('stopped', 'stopped');
    await submitMessage('bounced', `b@${GIVEN_UP}`);
    await submitMessage('both', 'b', 'byhand');
    await submitMessage('released', 'review');
    let last = '';
    const isSettled = async (): Promise<boolean> => {
      const rows = await leaves.admin.query<QueueRow[]>('queue.list');
      const waiting = await listQuarantined(leaves);
      last = JSON.stringify([rows, waiting]);
      return rows.length === 6 && !rows.some((row) => row.isUnprocessed) && waiting.length === 3;
    };
    await until(isSettled, WITHIN_MS, () => `${last}\n${cluster.output()}`);
    const rows = await leaves.admin.query<QueueRow[]>('queue.list');
    const { queueId } = rows.find(({ recipients }) => recipients.includes(`stopped@${DOMAIN}`))!;
    await succeeds(cli(leaves.settingsFile, 'queue', 'stop', queueId, '--reason', 'wrong price'));
    await succeeds(cli(leaves.settingsFile, 'queue', 'bounce', '--domain', GIVEN_UP, '--reason', 'closed'));
    // The other gateway's rules would quarantine the released message, and deliver the quarantined ones.
    const { holdId } = (await listQuarantined(leaves)).find(({ rule }) => rule === REVIEW.name)!;
    await leaves.admin.mutate('queue.actOnHeld', {
      act: 'pastRule',
      holdIds: [holdId],
      reason: 'read',
      text: '',
    });
    await publish([REVIEW, REST]);
    const command = runningCommand(stays, 'cluster', 'remove', 'gw-2', '--reason', 'old machine');
    await command.waitForOutput(/continues even if you interrupt this command/);
    await command.kill();
    const { members } = await cluster.alone(stays);
    assert.deepEqual(
      members.map(({ name }) => name),
      ['gw-1'],
    );
    const all = [...DEFERRED, 'both']
      .map((subject) => `${subject} b`)
      .concat('released review')
      .sort();
    await until(
      () => listDeliveries(ofStays).length >= all.length,
      WITHIN_MS,
      () => `${listDeliveries(ofStays)}\n${cluster.output()}`,
    );
    assert.deepEqual(listDeliveries(ofStays), all);
    assert.deepEqual(ofLeaves.mails, []);
    await assert.rejects(
      submit(leaves.outsidePort, { from: 'a@b.example', to: [`b@${DOMAIN}`], mail: 'x' }),
      /421/,
    );
  });

  it('hands its quarantined messages to the other gateway, where they can be released', async () => {
    await until(
      async () => (await listQuarantined(stays)).length === 2,
      WITHIN_MS,
      () => cluster.output(),
    );
    for (const { holdId } of await listQuarantined(stays))
      await stays.admin.mutate('queue.release', { holdId });
    const expected = ['both byhand', 'waits byhand'];
    await until(
      () => expected.every((delivery) => listDeliveries(ofStays).includes(delivery)),
      WITHIN_MS,
      () => `${listDeliveries(ofStays)}\n${cluster.output()}`,
    );
    assert.equal(listDeliveries(ofStays).length, 7);
    assert.deepEqual(ofLeaves.mails, []);
  });

  it('hands the bounce for a whole domain to the other gateway when its own report is deferred', async () => {
    await until(
      () => ofSender.mails.length > 0,
      WITHIN_MS,
      () => cluster.output(),
    );
    assert.deepEqual(
      ofSender.mails.map(({ raw, to }) => [to, raw.includes(`b@${GIVEN_UP}`)]),
      [[['a@partner.example'], true]],
    );
  });

  it('keeps on hold what an operator has put on hold', async () => {
    const [row, ...others] = (await stays.admin.query<QueueRow[]>('queue.list')).filter(
      ({ nextAttemptMs }) => nextAttemptMs === null,
    );
    assert.deepEqual(others, []);
    await succeeds(cli(stays.settingsFile, 'queue', 'retry', row!.queueId));
    await until(
      () => listDeliveries(ofStays).includes('stopped stopped'),
      WITHIN_MS,
      () => cluster.output(),
    );
  });
});
