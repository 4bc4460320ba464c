/**
 * A pair with a witness on a third machine. Either gateway may die: changes continue, and the other delivers the mail
 * that it had accepted. The witness holds no mail and no keys.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { dirname, join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { parse } from 'yaml';
import { killWithEtcd } from '#test/support/cluster/kill-gateway.ts';
import { addDomain, cli, ScratchCluster, succeeds } from '#test/support/cluster/run-cluster.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { type NextHop, nextHop } from '#test/support/node/mail/send/next-hop.ts';
import { assertReportsCondition } from './assert-condition.ts';
import { type RunningReplacement, startReplacement } from './running-replacement.ts';

const WITHIN_MS = 120_000;
const OWN_DOMAIN = 'ours.example';
let cluster: ScratchCluster;
let first: Gateway;
let second: Gateway;
let witness: string;
let replacement: RunningReplacement | null = null;
let firstHop: NextHop;
let secondHop: NextHop;

const routedTo = ({ port }: NextHop): Record<string, object> => ({
  send: { routes: [{ domain: OWN_DOMAIN, host: '127.0.0.1', port, tls: 'none' }], retryAfterMs: [500] },
});

before(async () => {
  firstHop = await nextHop();
  secondHop = await nextHop();
  cluster = await ScratchCluster.start({ settings: routedTo(firstHop) });
  await cluster.init();
  await addDomain(cluster.first, OWN_DOMAIN);
  await cluster.join('auto', cluster.first, routedTo(secondHop));
  [first, second] = cluster.gateways as [Gateway, Gateway];
});
after(async () => {
  await replacement?.kill();
  await cluster?.remove();
  await firstHop.close();
  await secondHop.close();
});

async function send(on: Gateway, name: string): Promise<void> {
  const mail = `From: a@partner.example\r\nSubject: ${name}\r\nMessage-ID: <${name}@partner.example>\r\n\r\n${name}\r\n`;
  await submit(on.outsidePort, { from: 'a@partner.example', to: [`b@${OWN_DOMAIN}`], mail });
}

const hasMessage = ({ mails }: NextHop, name: string): boolean =>
  mails.some(({ raw }) => raw.toString('latin1').includes(`Subject: ${name}`));

async function waitForArrival(hop: NextHop, name: string): Promise<void> {
  await until(
    () => hasMessage(hop, name),
    WITHIN_MS,
    () => `${name} has not arrived\n${cluster.output()}`,
  );
}

/** Configures the same gateway to require a second copy: it accepts no mail, and reports that. */
async function assertRequiringCopyStopsMail(): Promise<void> {
  const settings = readFileSync(first.settingsFile, 'utf8');
  await first.stop();
  writeFileSync(first.settingsFile, `${settings}spool:\n  shadow: require\n`);
  await first.start();
  const sentence = /Not accepting mail: .*must be replicated to another gateway, and none is responding/;
  const { ready } = await assertReportsCondition(cluster, first, 'no-second-copy', sentence);
  assert.equal(ready, false);
  await addDomain(first, 'changes-can-be-made.example');
  await assert.rejects(send(first, 'not accepted'), /421/);
  await first.stop();
  writeFileSync(first.settingsFile, settings);
  await first.start();
  await cluster.waitForStatus(first, ({ writable }) => writable);
}

describe('a pair of gateways', () => {
  it('is one voter and a standby; the join token for the second explains what a third machine would add', async () => {
    const { members } = await cluster.waitForStatus(first, ({ members: all }) => all.every((m) => m.alive));
    assert.deepEqual(
      members.map(({ role }) => role),
      ['voter', 'standby'],
    );
    const { out } = await succeeds(cli(first.settingsFile, 'cluster', 'token', '--role', 'witness'));
    assert.match(out, /sealgate witness join .*\n.*\nwith the witness, gw-2 also votes/);
  });

  it('accepts a witness, which has no log, mail or cluster key; there are then three voters', async () => {
    witness = await cluster.witness();
    await cluster.voting(3);
    const data = join(dirname(witness), 'data');
    assert.deepEqual(readdirSync(data).sort(), ['cluster', 'etcd']);
    for (const key of ['etcd-root.key', 'etcd-client.key', 'gateway.key'])
      assert.ok(!existsSync(join(data, 'cluster', key)), key);
    await cluster.waitForStatus(second, ({ mode, writable }) => mode === 'voter' && writable);
    const { out } = await cli(first.settingsFile, 'cluster');
    assert.match(out, /witness +witness-[0-9a-f]{8} +witness .* up /);
  });

  it('keeps accepting changes when one gateway dies, and delivers the mail that it had accepted', async () => {
    secondHop.script = { on: (line) => (line.startsWith('RCPT') ? '451 4.2.0 not now' : undefined) };
    const isAccepted = (): Promise<boolean> =>
      send(second, 'accepted').then(
        () => true,
        () => false,
      );
    await cluster.waitUntilHealthy(second);
    await until(isAccepted, WITHIN_MS, () => cluster.output());
    await killWithEtcd(second);
    await addDomain(first, 'second-is-gone.example');
    await waitForArrival(firstHop, 'accepted');
    await send(first, 'alone');
    await waitForArrival(firstHop, 'alone');
    await assertReportsCondition(cluster, first, 'one-copy', /Mail is not replicated/);
    await assertRequiringCopyStopsMail();
    secondHop.script = {};
    await second.start();
    await cluster.waitForDomain(second, 'second-is-gone.example');
    await cluster.voting(3);
  });

  it('keeps working when the other gateway dies', async () => {
    await killWithEtcd(first);
    await cluster.waitForStatus(second, ({ writable, members }) => writable && members.some((m) => !m.alive));
    await addDomain(second, 'first-is-gone.example');
    await first.start();
    await cluster.waitForDomain(first, 'first-is-gone.example');
    await cluster.voting(3);
  });

  it('reports when the witness is down, and accepts it back', async () => {
    await succeeds(cli(witness, 'cluster', 'stop-engine'));
    await cluster.waitForStatus(first, ({ condition }) => condition === 'witness-gone');
    await addDomain(first, 'witness-is-gone.example');
    await succeeds(cli(witness, 'witness', 'start', '--once'));
    await cluster.waitForStatus(first, ({ condition }) => condition === 'well');
  });

  it('waits for the witness, and prints the command to run there, when a removed gateway knew the CA keys', async () => {
    await cluster.join('gateway');
    await succeeds(
      cli(first.settingsFile, 'cluster', 'remove', 'gw-3', '--without-drain', '--reason', 'stolen'),
    );
    const waitForStep = (step: number) =>
      cluster.waitForStatus(
        first,
        ({ progress, writable }) =>
          writable &&
          progress.some((text) => text.includes(`step ${step} of 3; waiting for the witness: sealgate`)),
      );
    for (const step of [1, 3]) {
      await waitForStep(step);
      await succeeds(cli(witness, 'witness', 'join', ...(await cluster.token('witness'))));
    }
    await cluster.waitForStatus(first, ({ progress, writable }) => writable && progress.length === 0);
    await cluster.voting(3);
    await addDomain(second, 'renewed.example');
    await cluster.waitForDomain(first, 'renewed.example');
  });

  it('replaces a lost witness with one command', async () => {
    await succeeds(cli(witness, 'cluster', 'stop-engine'));
    await cluster.waitForStatus(first, ({ condition }) => condition === 'witness-gone');
    replacement = startReplacement(first, 'witness');
    witness = await cluster.witness(await replacement.offer());
    assert.equal(await replacement.ended, 0, `${replacement.output()}\n${cluster.output()}`);
    await cluster.voting(3);
  });

  it('re-adds a voter that lost its etcd data, because it must not vote twice under one ID', async () => {
    await second.stop();
    await succeeds(cli(second.settingsFile, 'cluster', 'stop-engine'));
    const [generation = ''] = readdirSync(second.layout.etcd).filter((name) => name.startsWith('gen'));
    const data = join(second.layout.etcd, generation, 'data');
    rmSync(data, { recursive: true });
    // The state left by a first start that reached none of the other members.
    mkdirSync(join(data, 'member', 'snap'), { recursive: true });
    await second.start();
    await until(
      () => second.output().includes('the etcd data is lost'),
      WITHIN_MS,
      () => cluster.output(),
    );
    await cluster.voting(3);
    await addDomain(second, 'votes-anew.example');
    await cluster.waitForDomain(first, 'votes-anew.example');
  });

  it('reports why its etcd does not start, and continues once the cause is fixed', async () => {
    const { cluster: own } = parse(readFileSync(second.settingsFile, 'utf8')) as {
      cluster: { etcd: { clientPort: number } };
    };
    await second.stop();
    await succeeds(cli(second.settingsFile, 'cluster', 'stop-engine'));
    const portOccupant = createServer().listen(own.etcd.clientPort, '127.0.0.1');
    await once(portOccupant, 'listening');
    try {
      await second.start();
      await cluster.waitForStatus(second, ({ progress }) => /address already in use/.test(progress.join()));
    } finally {
      portOccupant.close();
    }
    await cluster.voting(3);
    await cluster.waitForStatus(second, ({ progress, writable }) => progress.length === 0 && writable);
  });

  it('becomes a pair without a witness again; a removed witness rejoins as a new member', async () => {
    const args = ['cluster', 'remove', 'witness', '--reason', 'test'] as const;
    const refused = await cli(first.settingsFile, ...args);
    assert.match(refused.error, /Two voting members would be left/);
    await succeeds(cli(first.settingsFile, ...args, '--to-pair'));
    await cluster.voting(1);
    await cluster.waitForStatus(second, ({ mode, writable }) => mode === 'client' && writable);
    const again = await cli(witness, 'witness', 'join', ...(await cluster.token('witness')));
    assert.match(again.error, /This witness was removed/);
    await succeeds(cli(witness, 'witness', 'join', ...(await cluster.token('witness'))));
    await cluster.voting(3);
    await addDomain(second, 'three-again.example');
    await cluster.waitForDomain(first, 'three-again.example');
  });
});
