/**
 * What a pair tells its administrator, and what it does with mail, when a clock is wrong or the voter is dead. Messages that
 * depend on the disputed time wait; none bounces.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { existsSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { after, before, it } from 'node:test';
import type { AlertMessage } from '#node/admin/features/monitoring/alerts/alert-messages.ts';
import type { RuleSetState } from '#node/admin/features/policy/rules/policy-types.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { killWithEtcd } from '#test/support/cluster/kill-gateway.ts';
import { stopEtcdMembers } from '#test/support/cluster/process-watchdog.ts';
import { addDomain, cli, ScratchCluster, succeeds } from '#test/support/cluster/run-cluster.ts';
import { untilTwoCopies } from '#test/support/cluster/two-copies.ts';
import { acceptMessage, quarantineByRule } from '#test/support/cluster/waiting-messages.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { DAY, pem, root, userCertificate } from '#test/support/node/formats/crypto/x509/build-certificate.ts';
import { shiftedClock } from '#test/support/shifted-clock.ts';

const WITHIN_MS = 120_000;
const OWN_DOMAIN = 'ours.example';
const TEAM = `team@${OWN_DOMAIN}`;
const BOB = 'bob@partner.example';
let cluster: ScratchCluster;
let voter: Gateway;
let standby: Gateway;
const webhookCalls: AlertMessage[] = [];
const webhook = createServer(async (request, response) => {
  webhookCalls.push(...(JSON.parse(await text(request)) as { alarms: AlertMessage[] }).alarms);
  response.end();
});

before(async () => {
  await new Promise<void>((resolve) => webhook.listen(0, '127.0.0.1', resolve));
  cluster = await ScratchCluster.start({
    settings: {
      alarms: { raiseAfterMs: 1000 },
      fetch: { allowPrivate: ['127.0.0.1/32'] },
      protect: { lookupWaitMs: 1000 },
      // The lease outlasts a restart, so that waiting messages stay on the standby.
      cluster: { takeoverAfterMs: 3_600_000, leaseTtlMs: 60_000 },
    },
  });
  voter = cluster.first;
});
after(async () => {
  await cluster?.remove();
  webhook.close();
});

/** Waits for this output, which must come with exit code 1. */
async function waitForProblemReport(
  settingsFile: string,
  command: string,
  expected: RegExp,
): Promise<string> {
  let last = { code: 0, out: '' };
  const outputMatches = async (): Promise<boolean> => {
    last = await cli(settingsFile, command);
    return expected.test(last.out);
  };
  await until(outputMatches, WITHIN_MS, () => `${last.out}\n${cluster.output()}`);
  assert.equal(last.code, 1);
  return last.out;
}

async function restartStandby(aheadHours: number): Promise<void> {
  // The standby detects a clock jump from its last clock comparison, which it may not have yet just after joining.
  await until(
    () => existsSync(standby.layout.clockComparison),
    WITHIN_MS,
    () => cluster.output(),
  );
  await standby.stop();
  await standby.start(shiftedClock(aheadHours * 3600));
  await cluster.waitUntilHealthy(standby);
}

const send = (by: Gateway, to: string): Promise<string> =>
  submit(by.insidePort, {
    from: `anna@${OWN_DOMAIN}`,
    to: [to],
    mail: `From: anna@${OWN_DOMAIN}\r\nTo: ${to}\r\nSubject: test\r\n\r\nhello\r\n`,
  });

const listDelivered = (to: string): string[] =>
  cluster.gateways.flatMap((gateway) =>
    gateway.delivered.flatMap((mail) => (mail.recipients.includes(to) ? mail.text : [])),
  );

/** The alert has reached each channel exactly once. */
async function assertAlertSentOnce(code: string, name = ''): Promise<void> {
  const countAlerts = () => ({
    byWebhook: webhookCalls.filter(
      (call) => call.event === 'raised' && call.id.endsWith(`${code} ${name}`.trim()),
    ).length,
    byEmail: listDelivered(TEAM).filter((mail) =>
      new RegExp(`\nCritical: .*\r?\nAlert ${code} on`).test(mail.replace(/=\r?\n/g, '')),
    ).length,
  });
  await until(
    () => Object.values(countAlerts()).every((count) => count > 0),
    WITHIN_MS,
    () => `${JSON.stringify(countAlerts())}\n${cluster.output()}`,
  );
  assert.deepEqual(countAlerts(), { byWebhook: 1, byEmail: 1 });
}

it('warns before a cluster is created on addresses that no other machine can reach', async () => {
  const { out } = await succeeds(cli(voter.settingsFile, 'cluster', 'init', '--dry-run'));
  assert.match(out, /^warning: other machines cannot reach 127\.0\.0\.1:\d+: set cluster\.peer/m);
  assert.match(
    out,
    /^warning: other machines cannot reach etcd on localhost:\d+, and a member cannot change/m,
  );
  await cluster.init();
  await addDomain(voter, OWN_DOMAIN);
  const { version, published } = await voter.admin.query<RuleSetState>('policy.state');
  const encrypt = { do: 'encrypt', methods: ['smime'], otherwise: 'back-to-sender', headers: 'copied' };
  const rules = [
    { name: 'bob', when: { recipient: BOB }, passes: [{ actions: [encrypt] }] },
    { name: 'sign', when: { direction: 'outgoing' }, passes: [{ actions: [{ do: 'sign', form: 'clear' }] }] },
    ...published!.book.rules.filter(({ name }) => name === 'Incoming'),
  ];
  await voter.admin.mutate('policy.saveDraft', { book: { ...published!.book, rules }, version });
  await voter.admin.mutate('policy.publish', { version: version + 1, reason: 'test' });
  standby = await cluster.join();
  await cluster.waitUntilHealthy(standby);
  await quarantineByRule(cluster, [voter, standby]);
  const url = `http://127.0.0.1:${(webhook.address() as AddressInfo).port}/`;
  for (const [kind, target] of Object.entries({ mail: TEAM, webhook: url }))
    await voter.admin.mutate('alarms.setChannel', { name: kind, kind, target, reason: 'test' });
});

it('reports a clock that is behind, and defers a message for a new certificate until the clock is corrected', async () => {
  const file = join(cluster.folder, 'bob.pem');
  const validity = { notBefore: Date.now() - 60_000, notAfter: Date.now() + DAY };
  const bob = userCertificate(root(validity), { mail: [BOB], usage: ['keyAgreement'], ...validity });
  writeFileSync(file, pem(bob.certificate.der));
  await succeeds(cli(voter.settingsFile, 'certs', 'import', file));
  await succeeds(cli(voter.settingsFile, 'certs', 'trust', bob.certificate.sha256, '--reason', 'test'));
  await restartStandby(-4);
  await send(standby, BOB);
  for (const { settingsFile } of [voter, standby])
    await waitForProblemReport(settingsFile, 'cluster', /^!! The clock of gw-1 is 4 h ahead of gw-2/m);
  const metrics = await (await fetch(`${voter.webUrl}/metrics`)).text();
  assert.match(metrics, /^sealgate_cluster_member_clock_offset_seconds\{member="gw-2"\} -14(39|40)\d$/m);
  await waitForProblemReport(standby.settingsFile, 'status', /1 message is waiting: .*clock is in doubt/);
  await assertAlertSentOnce('clock-drift', 'gw-1');
  await restartStandby(0);
  await until(
    () => listDelivered(BOB).length > 0,
    WITHIN_MS,
    () => cluster.output(),
  );
  assert.match(listDelivered(BOB)[0]!, /application\/pkcs7-mime/);
});

it('replaces a certificate that was issued while the clock was ahead, and bounces nothing meanwhile', async () => {
  await restartStandby(4);
  await waitForProblemReport(voter.settingsFile, 'status', /The clock of gw-2 is 4 h ahead of gw-1/);
  await send(standby, 'first@partner.example');
  await standby.arrival('first@partner.example');
  await send(voter, 'second@partner.example');
  await waitForProblemReport(
    voter.settingsFile,
    'cluster',
    /1 message is waiting: .*the sender's key depends on it/,
  );
  await restartStandby(0);
  assert.match((await voter.arrival('second@partner.example')).text, /application\/pkcs7-signature/);
  assert.deepEqual(listDelivered(`anna@${OWN_DOMAIN}`), []);
});

it("says on the standby how many of the dead voter's messages wait, until when, and what to run", async () => {
  const ids = [];
  for (const subject of ['one', 'two']) ids.push(await acceptMessage(voter, subject, [`held@${OWN_DOMAIN}`]));
  await untilTwoCopies([voter, standby], ids, WITHIN_MS, () => cluster.output());
  await killWithEtcd(voter);
  for (const command of ['cluster', 'status']) {
    const waiting =
      /2 messages accepted by gw-1 are waiting\. This gateway delivers its copies at 20\S+ \S+ UTC/;
    const out = await waitForProblemReport(standby.settingsFile, command, waiting);
    assert.match(
      out,
      /^ {3}Command on gw-1: sealgate start\n {3}Only if .*: sealgate cluster recover --confirm-dead gw-1 --reason "machine lost"$/m,
    );
    if (command === 'cluster') assert.match(out, /^gw-1 .* down /m);
  }
  await assertAlertSentOnce('pair-apart');
  await voter.start();
  await cluster.waitUntilHealthy(voter);
});

it('says on a witness whether it votes', async () => {
  const file = await cluster.witness();
  await cluster.voting(3);
  for (const command of ['status', 'cluster'])
    assert.match((await succeeds(cli(file, command))).out, /^witness is a witness.*\nit votes/);
  assert.match((await cli(file, 'queue')).error, /This machine is a witness/);
  await stopEtcdMembers(dataLayout(join(dirname(file), 'data')));
  await waitForProblemReport(file, 'status', /does not vote\. Command: sealgate witness start/);
});
