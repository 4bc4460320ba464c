/**
 * Incident reports that the alert channels receive for short failures in a pair, and the drill's test of each gateway's routes.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { after, before, it } from 'node:test';
import { SMTPServer } from 'smtp-server';
import type { AlertMessage } from '#node/admin/features/monitoring/alerts/alert-messages.ts';
import type { PastAlert } from '#node/admin/features/monitoring/alerts/alerts-service.ts';
import type { ChecklistRow } from '#node/admin/features/monitoring/checklist/checklist-service.ts';
import { readLockHolder } from '#node/host/supervisor/process-lock.ts';
import { killWithEtcd } from '#test/support/cluster/kill-gateway.ts';
import { addDomain, cli, ScratchCluster, succeeds } from '#test/support/cluster/run-cluster.ts';
import { decodeQuotedPrintable } from '#test/support/gateway/mail-catcher.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { until } from '#test/support/gateway/until.ts';

const WITHIN_MS = 120_000;
const PASSWORD = 'the password of the smart host';
let cluster: ScratchCluster;
let voter: Gateway;
let standby: Gateway;
let standbyPasswordFile: string;
let transactions = 0;
const received: AlertMessage[] = [];
const webhook = createServer(async (request, response) => {
  received.push(...(JSON.parse(await text(request)) as { alarms: AlertMessage[] }).alarms);
  response.end();
});
const smartHost = new SMTPServer({
  disabledCommands: ['STARTTLS'],
  allowInsecureAuth: true,
  onAuth: ({ password }, _, done) =>
    password === PASSWORD ? done(null, { user: 'gateway' }) : done(new Error('wrong password')),
  onMailFrom(_address, _session, done) {
    transactions += 1;
    done();
  },
});

before(async () => {
  await once(webhook.listen(0, '127.0.0.1'), 'listening');
  await once(smartHost.listen(0, '127.0.0.1'), 'listening');
  // No lasting alert is raised, however slow the machine is.
  const settings = { alarms: { raiseAfterMs: 3_600_000 }, fetch: { allowPrivate: ['127.0.0.1/32'] } };
  cluster = await ScratchCluster.start({ settings });
  voter = cluster.first;
  await cluster.init();
  await addDomain(voter, 'ours.example');
  const target = `http://127.0.0.1:${(webhook.address() as AddressInfo).port}/`;
  await voter.admin.mutate('alarms.setChannel', { name: 'hook', kind: 'webhook', target });
  await voter.admin.mutate('alarms.setChannel', { name: 'team', kind: 'mail', target: 'it@ours.example' });
  standbyPasswordFile = join(cluster.folder, 'password');
  writeFileSync(standbyPasswordFile, 'outdated');
  const { port } = smartHost.server.address() as AddressInfo;
  const route = { domain: 'partner.example', host: '127.0.0.1', port, tls: 'none', user: 'gateway' };
  standby = await cluster.join('auto', voter, {
    send: { routes: [{ ...route, passwordFile: standbyPasswordFile }] },
  });
  await cluster.waitUntilHealthy(standby);
});
after(async () => {
  await cluster?.remove();
  webhook.close();
  smartHost.close();
});

const expected: string[] = [];

/** Waits for these incidents. No others may have been sent. */
async function expectIncidents(...summaries: string[]): Promise<void> {
  expected.push(...summaries);
  const listWebhookIncidents = (): string[] =>
    received.filter(({ event }) => event === 'incident').map(({ summary }) => summary);
  const listEmailIncidents = (): string[] =>
    cluster.gateways
      .flatMap(({ delivered }) => delivered)
      .flatMap((mail) => decodeQuotedPrintable(mail.text).match(/^Incident \S+ reported by/gm) ?? []);
  await until(
    () => listWebhookIncidents().length >= expected.length && listEmailIncidents().length >= expected.length,
    WITHIN_MS,
    () => `${listWebhookIncidents()}\n${listEmailIncidents()}\n${cluster.output()}`,
  );
  assert.deepEqual(listWebhookIncidents().sort(), expected.toSorted());
  assert.equal(listEmailIncidents().length, expected.length);
}

it('refuses the drill while a gateway cannot log in to its smart host, and sends nothing there', async () => {
  const readFailoverProblem = async () =>
    (await voter.admin.query<ChecklistRow[]>('checklist.list')).find(({ item }) => item === 'failover')!
      .problem;
  const { code, out } = await cli(voter.settingsFile, 'cluster', 'drill', '--reason', 'test');
  assert.equal(code, 1);
  assert.match(out, /gw-2 cannot use the route partner\.example \(127\.0\.0\.1:\d+\): .*535/);
  assert.doesNotMatch(out, /gw-1 (cannot use|did not test)/);
  assert.match(String((await readFailoverProblem())?.names), /^gw-2: partner\.example/);
  writeFileSync(standbyPasswordFile, PASSWORD);
  assert.doesNotMatch((await cli(voter.settingsFile, 'cluster', 'drill', '--dry-run')).out, /route/);
  assert.equal((await readFailoverProblem())?.code, 'notDrilled');
  assert.equal(transactions, 0);
});

it('reports a crash of a gateway and of a process, but no planned restart', async () => {
  await standby.stop();
  await standby.start();
  await cluster.waitUntilHealthy(standby);
  await killWithEtcd(standby);
  await standby.start();
  await cluster.waitUntilHealthy(standby);
  process.kill(readLockHolder(voter.layout.root, 'fetch')!.pid, 'SIGKILL');
  await expectIncidents('Crash or power loss on gw-2', 'Process crash on gw-1: fetch');
  assert.doesNotMatch((await cli(standby.settingsFile, 'status')).out, /crash/i);
});

it('reports a short loss of contact', async () => {
  const { pid } = readLockHolder(standby.layout.root, 'peer')!;
  const isNoticed = (): boolean =>
    /"kind":"unreachable"[^}]*"untilMs":null/.test(readFileSync(voter.layout.incidents, 'utf8'));
  process.kill(pid, 'SIGSTOP');
  await until(isNoticed, WITHIN_MS, () => cluster.output()).finally(() => process.kill(pid, 'SIGCONT'));
  await expectIncidents('Gateways lost contact with each other: gw-1, gw-2');
});

it('reports an outage of both gateways once', async () => {
  await Promise.all([voter, standby].map(killWithEtcd));
  await Promise.all([voter.start(), standby.start()]);
  await expectIncidents('All gateways were down, after a crash or power loss on gw-1, gw-2');
});

it('reports a recovery, and keeps the incidents of the lost gateway', async () => {
  const listIncidentCodes = async (): Promise<string[]> =>
    (await standby.admin.query<PastAlert[]>('alarms.history'))
      .filter((row) => row.isIncident)
      .map(({ code }) => code);
  // An incident is sent again if its gateway is lost after sending it but before recording that it was sent.
  const isSettled = (): boolean => !/"pending":\["/.test(readFileSync(standby.layout.incidents, 'utf8'));
  await until(
    async () => (await listIncidentCodes()).includes('cluster-outage') && isSettled(),
    WITHIN_MS,
    () => cluster.output(),
  );
  await killWithEtcd(voter);
  await cluster.waitForStatus(standby, ({ writable }) => !writable);
  await succeeds(
    cli(standby.settingsFile, 'cluster', 'recover', '--confirm-dead', 'gw-1', '--reason', 'test'),
  );
  await expectIncidents('The cluster was recovered from a lost majority (generation 2)');
  assert.ok((await listIncidentCodes()).includes('process-crashed'));
});
