/**
 * Membership operations complete without their operator. The command, and also a gateway, is killed at each step of a
 * drain, a replacement and a departure, while changes and mail keep flowing.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { ClusterStatus } from '#node/admin/features/system/cluster/cluster-types.ts';
import type { DrainState } from '#node/cluster/shadow/protocol/drain-protocol.ts';
import { addDomain, cli, ScratchCluster, succeeds } from '#test/support/cluster/run-cluster.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { flowsUntil } from './background-traffic.ts';
import { type RunningCommand, runningCommand } from './running-command.ts';
import { type RunningReplacement, startReplacement } from './running-replacement.ts';

const WITHIN_MS = 180_000;
const DOMAIN = 'ours.example';
const RECORDED = /continues even if you interrupt this command/;
let cluster: ScratchCluster;
const commands: RunningCommand[] = [];

before(async () => {
  cluster = await ScratchCluster.voters(3);
  await addDomain(cluster.first, DOMAIN);
  for (const gateway of cluster.gateways) await cluster.waitForDomain(gateway, DOMAIN);
});
after(async () => {
  for (const command of commands) await command.kill();
  await cluster?.remove();
});

/** Runs the command on this gateway, and kills it as soon as it reports that the request is recorded. */
async function startAndKill(on: Gateway, ...args: readonly string[]): Promise<void> {
  const command = runningCommand(on, 'cluster', ...args, '--reason', 'test');
  commands.push(command);
  await command.waitForOutput(RECORDED);
  await command.kill();
}

const acceptsMail = ({ outsidePort }: Gateway): Promise<boolean> =>
  submit(outsidePort, {
    from: 'a@partner.example',
    to: [`x@${DOMAIN}`],
    mail: 'Subject: x\r\n\r\nx\r\n',
  }).then(
    () => true,
    () => false,
  );

const getRoles = ({ members }: ClusterStatus): string[] => members.map(({ name, role }) => `${name} ${role}`);

describe('a requested membership operation', () => {
  it('a drain keeps the gateway empty and not accepting mail, even across a kill and restart, until it is cancelled', async () => {
    const [first, second, third] = cluster.gateways as [Gateway, Gateway, Gateway];
    await startAndKill(first, 'drain', 'gw-2');
    await second.stop('SIGKILL');
    await second.start();
    const emptied = until(
      async () => {
        const drainQuery = third.admin.query<DrainState>('cluster.draining', { member: 'gw-2' });
        const { draining, left } = await drainQuery.catch(() => ({ draining: false, left: 1 }));
        return draining && left === 0;
      },
      WITHIN_MS,
      () => cluster.output(),
    );
    const flow = { changesOn: [first, third], mailsOn: [first, third], domain: DOMAIN, seenOn: third };
    await flowsUntil(cluster, emptied, flow);
    assert.equal(await acceptsMail(second), false);
    const { out } = await cli(third.settingsFile, 'cluster');
    assert.match(
      out,
      /gw-2 is kept drained \(test \(system user \S+\)\); to cancel: sealgate cluster drain gw-2 --cancel/,
    );
    const cancellation = await succeeds(
      cli(third.settingsFile, 'cluster', 'drain', 'gw-2', '--cancel', '--reason', 'back'),
    );
    assert.match(cancellation.out, /gw-2 stays a member and accepts mail again/);
    await until(
      () => acceptsMail(second),
      WITHIN_MS,
      () => cluster.output(),
    );
  });

  it('a replacement removes the old gateway once the new one has caught up, although no command is watching', async () => {
    const [first, second, third] = cluster.gateways as [Gateway, Gateway, Gateway];
    const firstCommand: RunningReplacement = startReplacement(first, 'gw-3');
    commands.push(firstCommand);
    const token = await firstCommand.offer();
    await firstCommand.kill();
    const secondCommand = startReplacement(second, 'gw-3'); // It can be watched from any gateway, and that command can be killed too.
    commands.push(secondCommand);
    await secondCommand.waitForOutput(/waiting for the new gateway/);
    const fourth = await cluster.joinWith(token);
    await secondCommand.kill();
    await cluster.waitForDomain(fourth, DOMAIN);
    const isRemoved = ({ members }: ClusterStatus): boolean => members.every(({ name }) => name !== 'gw-3');
    const replaced = cluster
      .waitForStatus(first, isRemoved)
      .then(() =>
        cluster.waitForStatus(first, ({ replacement, writable }) => replacement === null && writable),
      );
    const flow = { changesOn: [first, second], mailsOn: [first, third], domain: DOMAIN, seenOn: fourth };
    await flowsUntil(cluster, replaced, flow);
    assert.deepEqual(getRoles(await replaced), ['gw-1 voter', 'gw-2 voter', 'gw-4 voter']);
    assert.equal(await acceptsMail(third), false);
  });

  it('a departure removes the gateway and leaves a pair', async () => {
    const [first, second, , fourth] = cluster.gateways as [Gateway, Gateway, Gateway, Gateway];
    await startAndKill(fourth, 'leave', '--to-pair');
    const left = cluster.waitForStatus(first, ({ writable, members }) => writable && members.length === 2);
    const flow = { changesOn: [first, second], mailsOn: [first, second], domain: DOMAIN, seenOn: second };
    await flowsUntil(cluster, left, flow);
    assert.deepEqual(getRoles(await left), ['gw-1 voter', 'gw-2 standby']);
    assert.equal(await acceptsMail(fourth), false);
  });
});
