/**
 * A pair without a witness: one gateway votes, and the standby has every change before it is acknowledged. Mail flows
 * if either dies. If the voter is permanently lost, one command promotes the standby. The old voter is then rejected,
 * and the events that only it had are kept and reported. Waiting messages survive all of this and are delivered once.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { QuarantineRow } from '#node/admin/features/mail/queue/queue-types.ts';
import { killWithEtcd } from '#test/support/cluster/kill-gateway.ts';
import { addDomain, cli, ScratchCluster, succeeds } from '#test/support/cluster/run-cluster.ts';
import { findOwners, untilTwoCopies } from '#test/support/cluster/two-copies.ts';
import { acceptMessage, quarantineByRule } from '#test/support/cluster/waiting-messages.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { type NextHop, nextHop } from '#test/support/node/mail/send/next-hop.ts';

const WITHIN_MS = 120_000;
const CHANGES = 30;
const OWN_DOMAIN = 'ours.example';
let cluster: ScratchCluster;
let first: Gateway;
let second: Gateway;
let hop: NextHop;
let isDeferring = true;
/** Spool IDs by subject. */
const waiting = { copied: '', bounced: '', alone: '' };
const RECIPIENTS = ['now', 'held', 'later'].map((name) => `${name}@${OWN_DOMAIN}`);

before(async () => {
  hop = await nextHop({
    on: (line) => (isDeferring && /^RCPT.*later/.test(line) ? '451 4.2.0 not now' : undefined),
  });
  const route = { domain: OWN_DOMAIN, host: '127.0.0.1', port: hop.port, tls: 'none' };
  cluster = await ScratchCluster.start({
    settings: { send: { routes: [route, { ...route, domain: 'later.example' }], retryAfterMs: [500] } },
  });
  await cluster.init();
  await addDomain(cluster.first, OWN_DOMAIN);
});
after(async () => {
  await cluster?.remove();
  await hop.close();
});

async function assertMailFlows(on: Gateway, name: string): Promise<void> {
  const mail = `From: a@partner.example\r\nSubject: ${name}\r\nMessage-ID: <${name}@partner.example>\r\n\r\n${name}\r\n`;
  await submit(on.outsidePort, { from: 'a@partner.example', to: [`b@${OWN_DOMAIN}`], mail });
  await until(
    () => hop.mails.some(({ raw }) => raw.toString('latin1').includes(`Subject: ${name}`)),
    WITHIN_MS,
    () => `${name} has not arrived\n${cluster.output()}`,
  );
}

async function readDomains(gateway: Gateway): Promise<string[]> {
  const rows = await gateway.admin.query<{ domain: string }[]>('people.domains');
  return rows.map(({ domain }) => domain);
}

const listQuarantined = (on: Gateway): Promise<QuarantineRow[]> =>
  on.admin.query<QuarantineRow[]>('queue.held');
const eventually = (condition: () => boolean | Promise<boolean>): Promise<void> =>
  until(
    condition,
    WITHIN_MS,
    () => `${JSON.stringify(Object.keys(waiting).map(getRecipients))}\n${cluster.output()}`,
  );
const waitForTwoCopies = (...spoolIds: string[]): Promise<void> =>
  untilTwoCopies([first, second], spoolIds, WITHIN_MS, () => cluster.output());

/** The recipients of the message with this subject, or of its bounce. */
const getRecipients = (subject: string): string[] =>
  hop.mails.flatMap(({ raw, to }) => (raw.includes(`<${subject}@partner.example>`) ? to : [])).sort();

describe('a pair without a witness', () => {
  it('never has two voters; the second gateway is a standby', async () => {
    const voter = await cli(cluster.first.settingsFile, 'cluster', 'token', '--role', 'voter');
    assert.equal(voter.code, 1);
    assert.match(voter.error, /With two voting members/);
    const { out } = await succeeds(cli(cluster.first.settingsFile, 'cluster', 'token'));
    assert.match(out, /the second gateway becomes a standby[\s\S]*--role witness/);
    await cluster.join();
    [first, second] = cluster.gateways as [Gateway, Gateway];
    const { members } = await cluster.waitForStatus(first, ({ members: all }) => all.every((m) => m.alive));
    assert.deepEqual(
      members.map(({ role }) => role),
      ['voter', 'standby'],
    );
  });

  it('has every acknowledged change on the standby when the voter dies under load, and mail flows there', async () => {
    await cluster.waitForStatus(first, ({ condition, writable }) => condition === 'well' && writable);
    const acknowledged: string[] = [];
    const writing = (async () => {
      for (let i = 0; i < CHANGES * 10; i++) {
        await addDomain(first, `change-${i}.example`);
        acknowledged.push(`change-${i}.example`);
      }
    })().catch(() => {});
    await until(
      () => acknowledged.length >= CHANGES,
      WITHIN_MS,
      () => cluster.output(),
    );
    await killWithEtcd(first);
    await writing;
    await cluster.waitForStatus(second, ({ condition }) => condition === 'pair-apart');
    const known = new Set(await readDomains(second));
    assert.deepEqual(
      acknowledged.filter((domain) => !known.has(domain)),
      [],
    );
    await assert.rejects(addDomain(second, 'nobody-agrees.example'));
    await assertMailFlows(second, 'without-the-voter');
    await first.start();
    await cluster.waitForStatus(second, ({ writable }) => writable);
  });

  it('keeps waiting messages on both gateways when each is drained in turn', async () => {
    for (const gateway of [first, second]) await cluster.waitUntilHealthy(gateway);
    await quarantineByRule(cluster, [first, second]);
    waiting.copied = await acceptMessage(first, 'copied', RECIPIENTS);
    waiting.bounced = await acceptMessage(first, 'bounced', [`held@${OWN_DOMAIN}`], 'a@later.example');
    await eventually(
      async () => (await listQuarantined(first)).length === 2 && getRecipients('copied').length === 1,
    );
    for (const [name, successor] of [
      ['gw-1', second],
      ['gw-2', first],
    ] as const) {
      const args = ['cluster', 'drain', name, '--reason', 'maintenance'];
      await succeeds(cli(successor.settingsFile, ...args));
      await eventually(async () => (await listQuarantined(successor)).length === 2);
      await waitForTwoCopies(waiting.copied, waiting.bounced);
      await succeeds(cli(successor.settingsFile, ...args, '--cancel'));
    }
    // Its bounce is deferred, so the copy stays.
    const { holdId } = (await listQuarantined(first)).find(({ spoolId }) => spoolId === waiting.bounced)!;
    await succeeds(cli(first.settingsFile, 'queue', 'return', holdId, '--reason', 'unwanted'));
    await eventually(async () => (await listQuarantined(first)).length === 1);
  });

  it('continues without the standby, and reports that', async () => {
    await second.stop('SIGKILL');
    await cluster.waitForStatus(first, ({ condition }) => condition === 'one-copy');
    await addDomain(first, 'first-alone.example');
    const { warnings } = await cluster.waitForStatus(first, (status) =>
      status.warnings.some((warning) => warning.includes('the standby is away')),
    );
    assert.match(warnings.join(), /the standby is away; \d+ events are stored on this gateway only/);
    await assertMailFlows(first, 'without-the-standby');
    waiting.alone = await acceptMessage(first, 'alone', RECIPIENTS);
    await cluster.waitForStatus(first, ({ uncopied }) => uncopied[0]?.ids.includes(waiting.alone) ?? false);
    const named = new RegExp(`messages are on gw-1 only, without a second copy: .*${waiting.alone}`);
    const status = await cli(first.settingsFile, 'cluster');
    assert.equal(status.code, 1);
    assert.match(status.out, named);
    assert.match((await cli(first.settingsFile, 'cluster', 'leave', '--dry-run')).out, named);
    assert.match(
      (await cli(first.settingsFile, 'cluster', 'remove', 'gw-2', '--dry-run')).out,
      /gw-2 cannot be asked/,
    );
    await eventually(() => getRecipients('alone').length === 1);
  });

  it('promotes the standby with one command when the voter is permanently lost', async () => {
    await killWithEtcd(first);
    await second.start();
    await cluster.waitForStatus(second, ({ condition }) => condition === 'pair-apart');
    const args = ['cluster', 'recover', '--confirm-dead', 'gw-1', '--reason', 'burnt'];
    await succeeds(cli(second.settingsFile, ...args));
    await cluster.waitForStatus(second, ({ generation, writable }) => generation === 2 && writable);
    await cluster.waitUntilSoleMember(second);
    await addDomain(second, 'goes-on.example');
    await cluster.waitForDomain(second, 'goes-on.example');
    await assertMailFlows(second, 'after-the-promotion');
    await eventually(() =>
      [waiting.copied, waiting.bounced].every((id) => findOwners([second], id).length === 1),
    );
    assert.deepEqual(
      (await listQuarantined(second)).map(({ spoolId }) => spoolId),
      [waiting.copied],
    );
  });

  it('rejects the old voter, keeps its extra events, and reports them after it rejoins', async () => {
    isDeferring = false;
    await first.start();
    await assert.rejects(acceptMessage(first, 'refused', RECIPIENTS), /421/);
    const removedStatus = await cluster.waitForStatus(first, ({ reason }) =>
      reason.includes('removed with generation 2'),
    );
    assert.equal(removedStatus.writable, false);
    assert.ok((await readDomains(first)).includes('first-alone.example'));
    await assert.rejects(addDomain(first, 'from-the-dead.example'));
    await eventually(async () => (await fetch(`${first.webUrl}/readyz`)).status === 503);
    await first.stop();
    assert.deepEqual(getRecipients('alone'), [`now@${OWN_DOMAIN}`]);
    const joined = await succeeds(
      cli(first.settingsFile, 'cluster', 'join', ...(await cluster.token('auto', second))),
    );
    assert.match(joined.out, /it has 3 undelivered messages/);
    await first.start();
    await cluster.waitForDomain(first, 'goes-on.example');
    const { divergences, members } = await cluster.waitForStatus(
      second,
      (status) => status.divergences.length === 1,
    );
    assert.ok((divergences[0]?.events ?? 0) >= 1);
    assert.equal(members.find(({ name }) => name === 'gw-1')?.role, 'standby');
    assert.ok(!(await readDomains(first)).includes('first-alone.example'));
    const { out } = await cli(second.settingsFile, 'cluster');
    assert.match(out, /kept \d+ events of generation 1 from position \d+ on, outside the log/);
  });

  it('recovers the messages that only the old voter had, and delivers each once', async () => {
    await waitForTwoCopies(waiting.copied, waiting.alone);
    assert.deepEqual(findOwners([first, second], waiting.copied), [second]);
    assert.deepEqual(findOwners([first, second], waiting.alone), [first]);
    for (const gateway of [first, second]) {
      const [row, ...others] = await listQuarantined(gateway);
      assert.deepEqual(others, []);
      // On a busy machine the command stops waiting for the result.
      const { code, error } = await cli(
        gateway.settingsFile,
        'queue',
        'release',
        row!.holdId,
        '--past-rule',
        '--reason',
        'reviewed',
      );
      assert.ok(code === 0 || error.includes('The request is saved'), error);
    }
    await eventually(
      () =>
        Object.values(waiting).every((id) => findOwners([first, second], id).length === 0) &&
        ['copied', 'alone'].every((subject) => getRecipients(subject).length >= 3),
    );
    const all = RECIPIENTS.toSorted();
    assert.deepEqual(getRecipients('copied'), all);
    assert.deepEqual(getRecipients('bounced'), ['a@later.example']);
    assert.deepEqual(getRecipients('alone'), all);
  });
});
