/**
 * A pair that runs the last release is upgraded one gateway at a time, with deferred and quarantined messages on both.
 * Then one is lost. Needs etcd. SEALGATE_TEST_UPGRADE_FROM names the commit of another release, from 0.3.0 on.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { SMTPServer } from 'smtp-server';
import type { QuarantineRow } from '#node/admin/features/mail/queue/queue-types.ts';
import type { ClusterStatus } from '#node/admin/features/system/cluster/cluster-types.ts';
import { killWithEtcd } from '#test/support/cluster/kill-gateway.ts';
import { startWatchdog, stopEtcdMembers } from '#test/support/cluster/process-watchdog.ts';
import { addDomain, cli, succeeds } from '#test/support/cluster/run-cluster.ts';
import { findCopies, findOwners } from '#test/support/cluster/two-copies.ts';
import { acceptMessage, quarantineByRule } from '#test/support/cluster/waiting-messages.ts';
import { freePort } from '#test/support/free-port.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { until } from '#test/support/gateway/until.ts';
import { PROGRAM } from '#test/support/program.ts';
import { tlsServerFiles } from '#test/support/tls-server-files.ts';
import { LAST_RELEASE, releasedProgram } from './releases.ts';

const RELEASE = process.env.SEALGATE_TEST_UPGRADE_FROM ?? LAST_RELEASE;
const WITHIN_MS = 300_000;
const PASSWORD = 'entered on the last release';

const folder = mkdtempSync(join(tmpdir(), 'sealgate-released-'));
const unleash = startWatchdog(folder);
const gateways: Gateway[] = [];
/** The spool ids of the waiting messages. */
const waiting: string[] = [];
let released: { node: string; main: string };
let laterPort: number;

const programOf = (n: number): string => join(folder, `program-${n}.ts`);
const nodeLink = (n: number): string => join(folder, `node-${n}`);
const output = (): string => gateways.map((gateway) => gateway.output()).join('\n');
const eventually = (holds: () => Promise<unknown>): Promise<void> =>
  until(
    () =>
      holds().then(
        (result) => result !== false,
        () => false,
      ),
    WITHIN_MS,
    output,
  );
const releasedCli = (file: string, ...words: string[]): string =>
  execFileSync(released.node, [released.main, ...words, '--config', file], { encoding: 'utf8' });

function install(n: number, node: string, main: string): void {
  for (const link of [nodeLink(n), programOf(n)]) rmSync(link, { force: true });
  symlinkSync(node, nodeLink(n));
  symlinkSync(main, programOf(n));
}

async function startReleased(prepare?: (data: string, file: string) => void): Promise<Gateway> {
  const n = gateways.length + 1;
  const [port, clientPort, peerPort] = await Promise.all([freePort(), freePort(), freePort()]);
  const settings = {
    node: `gw-${n}`,
    cluster: { peer: { port }, etcd: { advertiseHost: 'localhost', clientPort, peerPort } },
    send: {
      routes: [
        { domain: 'later.example', host: '127.0.0.1', port: laterPort, tls: 'mandatory', user: 'relay' },
      ],
    },
  };
  install(n, released.node, released.main);
  gateways.push(await runGateway(settings, folder, prepare, programOf(n), nodeLink(n)));
  return gateways[n - 1]!;
}

async function allUp(): Promise<void> {
  for (const gateway of gateways)
    await eventually(async () => {
      const { writable, members } = await gateway.admin.query<ClusterStatus>('cluster.status');
      return writable && members.length === gateways.length && members.every(({ alive }) => alive);
    });
}

async function leaveWaiting(label: string): Promise<void> {
  for (const [n, gateway] of gateways.entries())
    for (const to of ['held@example.org', 'bob@later.example'])
      waiting.push(await acceptMessage(gateway, `${label}-${n}-${to.split('@')[0]}`, [to]));
}

/** A message may change hands while its gateway is down. */
async function onTwoDisks(): Promise<void> {
  for (const id of waiting)
    await eventually(async () => {
      const owners = findOwners(gateways, id);
      return (
        owners.length === 1 &&
        gateways.some((holder) => holder !== owners[0] && findCopies(holder, id).length > 0)
      );
    });
}

async function upgrade(n: number): Promise<void> {
  const gateway = gateways[n - 1]!;
  const other = gateways[2 - n]!;
  await onTwoDisks();
  await gateway.stop();
  await acceptMessage(other, `during-${n}`, ['ann@example.org']);
  install(n, process.execPath, PROGRAM);
  await gateway.start();
  await allUp();
  await other.arrival('ann@example.org', ({ text }) => text.includes(`Subject: during-${n}`));
  await onTwoDisks();
  for (const [i, on] of gateways.entries()) await addDomain(on, `after-${n}-on-${i}.example`);
}

before(async () => {
  released = releasedProgram(RELEASE);
  laterPort = await freePort();
  const voter = await startReleased();
  // Only the voter has it, because the standby joins later.
  const passwordFile = join(folder, 'password');
  writeFileSync(passwordFile, PASSWORD);
  releasedCli(voter.settingsFile, 'routes', 'set-password', 'later.example', '--password-file', passwordFile);
  for (const domain of ['example.org', 'later.example']) await addDomain(voter, domain);
  await quarantineByRule({ appears: async () => {} } as never, [voter]);
  releasedCli(voter.settingsFile, 'cluster', 'init', '--keep-settings', '--reason', 'test');
  await eventually(async () => (await voter.admin.query<ClusterStatus>('cluster.status')).mode === 'voter');
  await allUp();
  const { address, token } = JSON.parse(releasedCli(voter.settingsFile, 'cluster', 'token', '--json'));
  await startReleased((_, file) => void releasedCli(file, 'cluster', 'join', address, token));
  await allUp();
});
after(async () => {
  for (const gateway of gateways) await gateway.stop();
  for (const { layout } of gateways) await stopEtcdMembers(layout);
  for (const gateway of gateways) await gateway.remove();
  unleash();
  rmSync(folder, { recursive: true, force: true });
});

describe(`a pair that runs ${RELEASE}`, () => {
  it('keeps its waiting mail, accepts mail and makes changes while each gateway is upgraded', async () => {
    const files = gateways.map(({ settingsFile }) => readFileSync(settingsFile, 'utf8'));
    const formatsRaised = async (): Promise<number> =>
      (await gateways[0]!.admin.query<{ rows: unknown[] }>('audit.events', { search: 'LogFormatRaised' }))
        .rows.length;
    const raised = await formatsRaised();
    await leaveWaiting('before');
    await upgrade(2);
    await leaveWaiting('mixed');
    await upgrade(1);
    assert.deepEqual(
      gateways.map(({ settingsFile }) => readFileSync(settingsFile, 'utf8')),
      files,
    );
    assert.deepEqual(await formatsRaised(), raised, 'a downgrade is still possible');
  });

  it('delivers every waiting message once', async (t) => {
    const arrived: string[] = [];
    const { key, chain } = tlsServerFiles(folder);
    const later = new SMTPServer({
      key: readFileSync(key),
      cert: readFileSync(chain),
      onAuth: ({ username, password }, _session, done) =>
        password === PASSWORD ? done(null, { user: username }) : done(new Error('wrong password')),
      async onData(stream, _session, done) {
        arrived.push(/^Subject: (.*)\r$/m.exec(Buffer.concat(await stream.toArray()).toString())![1]!);
        done();
      },
    });
    await new Promise<void>((resolve) => later.listen(laterPort, '127.0.0.1', resolve));
    t.after(() => later.close());
    for (const gateway of gateways) {
      await succeeds(
        cli(gateway.settingsFile, 'queue', 'retry', '--domain', 'later.example', '--reason', 'test'),
      );
      for (const { holdId } of await gateway.admin.query<QuarantineRow[]>('queue.held'))
        await succeeds(
          cli(gateway.settingsFile, 'quarantine', 'release', holdId, '--skip-rule', '--reason', 'test'),
        );
    }
    const subjects = (): string[] => [
      ...arrived,
      ...gateways.flatMap(({ delivered }) =>
        delivered.flatMap(({ text }) => /^Subject: (.*-held)\r$/m.exec(text)?.[1] ?? []),
      ),
    ];
    await eventually(async () => subjects().length >= waiting.length);
    await eventually(async () =>
      waiting.every((id) => gateways.every((holder) => findCopies(holder, id).length === 0)),
    );
    assert.equal(new Set(subjects()).size, waiting.length);
    assert.equal(subjects().length, waiting.length);
  });

  it('turns on offline operation when asked', async () => {
    const set = ['config', 'set', 'cluster.offlineLimitMs', '72h', '--cluster', '--reason', 'test'];
    await succeeds(cli(gateways[0]!.settingsFile, ...set));
    for (const { layout } of gateways) await eventually(async () => readFileSync(layout.majorityContact));
  });

  it('keeps the decisions and counts from before the upgrade when a gateway is lost', async () => {
    const [voter, standby] = gateways as [Gateway, Gateway];
    const countIncoming = async (): Promise<number> => {
      const { months } = await voter.admin.query('reports.monthly', {});
      let total = 0;
      for (const month of months)
        total += (await voter.admin.query('reports.monthly', { month })).incoming.total;
      return total;
    };
    await eventually(async () => (await voter.admin.query('cluster.history')).isUpToDate);
    // A deferred message that changes hands to or from release 0.3.0 is counted by both gateways.
    const count = await countIncoming();
    const accepted = waiting.length + gateways.length;
    const deferred = waiting.length / 2;
    assert.ok(count >= accepted && count <= accepted + deferred * gateways.length, `${count} messages`);
    await killWithEtcd(standby);
    await eventually(async () => (await countIncoming()) === count);
    for (const spoolId of waiting) {
      const { recipients, missing } = await voter.admin.mutate('decisions.replay', { spoolId });
      assert.deepEqual([missing, recipients.map(({ differences }) => differences)], [[], [[]]], spoolId);
    }
  });
});
