/**
 * A pair that shares its settings, operated through the CLI.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { after, before, it } from 'node:test';
import { parse, stringify } from 'yaml';
import type {
  SettingsComparison,
  SettingsState,
} from '#node/admin/features/system/settings/settings-types.ts';
import { readLockHolder } from '#node/host/supervisor/process-lock.ts';
import { PROCESS_NAMES } from '#node/host/supervisor/process-table.ts';
import { createSupervisorClient } from '#node/host/supervisor/supervisor-client.ts';
import { addDomain, cli, ScratchCluster, succeeds } from '#test/support/cluster/run-cluster.ts';
import { freePort } from '#test/support/free-port.ts';
import { publishRules } from '#test/support/gateway/dkim-stage.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { nextHop } from '#test/support/node/mail/send/next-hop.ts';

const WAIT_MS = 120_000;
let cluster: ScratchCluster;
let first: Gateway;
let second: Gateway;

before(async () => {
  cluster = await ScratchCluster.start({ settings: { receive: { recipientsMax: 50 } } });
  first = cluster.first;
});
after(() => cluster?.remove());

const config = (on: Gateway, ...args: string[]) => cli(on.settingsFile, 'config', ...args);
const change = (on: Gateway, ...args: string[]) => config(on, ...args, '--reason', 'a test');
const readSettingsFile = (gateway: Gateway) => parse(readFileSync(gateway.settingsFile, 'utf8'));

/** The inside listener's reply to EHLO. */
async function greet(gateway: Gateway): Promise<string> {
  const socket = connect(gateway.insidePort, '127.0.0.1');
  let replies = '';
  for await (const chunk of socket) {
    if (replies === '') socket.write('EHLO mail.acme.example\r\n');
    replies += chunk;
    if (/^250 /m.test(replies)) break;
  }
  return replies;
}

async function readAlert(gateway: Gateway, code: string): Promise<string | undefined> {
  const { alarms } = await gateway.admin.query<{ alarms: { code: string; sentence: string }[] }>(
    'status.overview',
  );
  return alarms.find((alert) => alert.code === code)?.sentence;
}

it('moves the settings into the event log when the cluster is created', async () => {
  const { out } = await succeeds(cli(first.settingsFile, 'cluster', 'init'));
  assert.match(out, /^send\.routes: moves to the event log \(cluster\)$/m);
  assert.deepEqual(Object.keys(readSettingsFile(first)), ['node', 'hostname', 'data', 'cluster']);
  const listing = (await succeeds(config(first))).out;
  assert.match(listing, /^receive\.recipientsMax: 50 {2}# network operator, from cluster$/m);
  assert.match(listing, /^cluster\.takeoverAfterMs: 2m {2}# system operator, from cluster$/m);
  await succeeds(config(first, 'check'));
});

it("delivers a new gateway's first message by the cluster's routes", async () => {
  await cluster.waitForStatus(first, ({ writable }) => writable);
  await addDomain(first, 'acme.example');
  await publishRules(first, [
    { name: 'all', when: { always: true }, passes: [{ actions: [{ do: 'nothing' }] }] },
  ]);
  second = await cluster.join('auto', first, {}, (data) => {
    const file = join(data, '..', 'sealgate.yaml');
    writeFileSync(file, stringify({ ...parse(readFileSync(file, 'utf8')), send: undefined }));
  });
  const mail = 'From: ann@acme.example\r\nSubject: first\r\n\r\nHello\r\n';
  await submit(second.insidePort, { from: 'ann@acme.example', to: ['bob@partner.example'], mail });
  await first.arrival('bob@partner.example');
  assert.doesNotMatch(second.output(), /restart requested/);
  await cluster.waitUntilHealthy(first);
  assert.match((await succeeds(config(second, 'compare'))).out, /No differences found/);
});

it('applies a change on all gateways, one after the other', async () => {
  const { out } = await succeeds(change(second, 'set', 'receive.sizeBytesMax', '7000000'));
  assert.match(out, /^receive\.sizeBytesMax \(cluster\)$[\s\S]*^gw-2: up to date\ngw-1: up to date$/m);
  for (const gateway of [first, second]) assert.match(await greet(gateway), /SIZE 7000000\b/);
  const getRestart = (gateway: Gateway) => createSupervisorClient(gateway.layout).lastRestart();
  const line = first
    .output()
    .split('\n')
    .findLast((text) => text.includes('restart requested'));
  const beganMs = new Date(JSON.parse(line ?? '{}').time).getTime();
  assert.ok(beganMs >= (await getRestart(second))!.atMs, 'gw-1 began before gw-2 had finished');
});

it('applies new routes on all gateways, without restarting a process', async (t) => {
  const hop = await nextHop();
  t.after(() => hop.close());
  const listPids = () =>
    [first, second].map(({ layout }) => PROCESS_NAMES.map((name) => readLockHolder(layout.root, name)?.pid));
  const pids = listPids();
  const { entries } = await first.admin.query<SettingsState>('settings.state');
  const previous = entries.find(({ name }) => name === 'send.routes')?.json ?? '';
  const route = { domain: 'moved.example', host: '127.0.0.1', port: hop.port };
  const { out } = await succeeds(
    change(second, 'set', 'send.routes', JSON.stringify([route, ...JSON.parse(previous)])),
  );
  assert.match(out, /^gw-2: up to date\ngw-1: up to date$/m);
  const mail = 'From: ann@acme.example\r\nSubject: moved\r\n\r\nHello\r\n';
  for (const { insidePort } of [first, second])
    await submit(insidePort, { from: 'ann@acme.example', to: ['bob@moved.example'], mail });
  await until(() => hop.mails.length === 2, 60_000, second.output);
  await succeeds(change(first, 'set', 'send.routes', previous));
  assert.deepEqual(listPids(), pids);
});

it('reports a file that overrides the cluster, until the difference is an explicit override', async () => {
  await succeeds(change(second, 'set', 'receive.sizeBytesMax', '8000000', '--local'));
  const { code, out } = await change(first, 'set', 'receive.sizeBytesMax', '7000000');
  assert.match(out, /gw-2: not affected, because its sealgate\.yaml overrides receive\.sizeBytesMax/);
  assert.equal(code, 1);
  await until(
    async () => (await readAlert(first, 'settings-differ')) !== undefined,
    WAIT_MS,
    () => cluster.output(),
  );
  assert.match(
    (await readAlert(first, 'settings-differ')) ?? '',
    /gw-1, gw-2: receive\.sizeBytesMax\..*sealgate config compare/,
  );
  const differing = await change(second, 'share');
  assert.match(differing.out, /^receive\.recipientsMax: not needed in the file/m);
  assert.match(differing.out, /^receive\.sizeBytesMax: stays in the file, because it differs/m);
  assert.equal(differing.code, 1);
  await succeeds(change(second, 'share', '--differing', 'gateway'));
  assert.deepEqual(Object.keys(readSettingsFile(second)), ['node', 'hostname', 'data', 'cluster']);
  await succeeds(config(first, 'compare'));
  assert.equal(await readAlert(first, 'settings-differ'), undefined);
  assert.match(await greet(second), /SIZE 8000000\b/);
});

it('rolls back a change that fails on the first gateway, and isolates one that fails on the other', async () => {
  const port = await freePort();
  const occupant = createServer().listen(port, '127.0.0.1');
  await once(occupant, 'listening');
  const rolledBack = await change(first, 'set', 'health', `{ port: ${port} }`);
  occupant.close();
  assert.match(rolledBack.out, /rolled back\.\n.*shared setting health\.port.* is in use/);
  assert.equal(rolledBack.code, 1);
  assert.match((await config(first, 'show', 'health', '--cluster')).error, /not set for cluster/);

  // Both run on this machine, so the second finds the port taken.
  const { code, out } = await change(first, 'set', 'health', `{ port: ${port} }`);
  assert.match(out, /gw-1: up to date\ngw-2: does not start with the shared settings.*\n.* is in use/);
  assert.equal(code, 1);
  assert.match((await readAlert(second, 'settings-not-applied')) ?? '', /health\.port/);
  assert.match(await greet(second), /^220 /);
  await succeeds(change(second, 'unset', 'health'));
  assert.equal(await readAlert(second, 'settings-not-applied'), undefined);
});

it('lets a gateway that was down catch up', async () => {
  await second.stop();
  await cluster.waitForStatus(
    first,
    ({ members, writable }) => writable && members.some(({ alive }) => !alive),
  );
  const { out } = await succeeds(change(first, 'unset', 'receive.sizeBytesMax', '--gateway', 'gw-2'));
  assert.match(out, /gw-2: down; it catches up when it returns/);
  await second.start();
  await until(
    async () => {
      const { gateways } = await first.admin.query<SettingsComparison>('settings.compare');
      return gateways.every(({ state }) => state === 'applied');
    },
    WAIT_MS,
    () => cluster.output(),
  );
  assert.match(await greet(second), /SIZE 7000000\b/);
});
