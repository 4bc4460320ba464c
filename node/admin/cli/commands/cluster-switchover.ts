/** `sealgate cluster switchover`. The command only records the request and reports its progress. */

import { setTimeout as sleep } from 'node:timers/promises';
import { CommandFailed } from '#node/admin/client/admin-client.ts';
import type { Api, Output } from '#node/admin/client/api.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { command, dryRun, option, optionalReason } from '../core/command.ts';
import { createProgressReporter } from '../core/progress.ts';
import { awaitGateway } from './cluster-wait.ts';

type Switchover = NonNullable<Output<'cluster.status'>['switchover']>;

const POLL_MS = 500;
const CONTINUATION_NOTE = 'The switchover continues once both gateways are running and can reach each other.';

export const switchoverCommand = command({
  summary: 'Make the standby of a pair the voter, and the voter the standby',
  details: 'Mail is not interrupted. Changes wait for a few seconds.',
  options: {
    to: option('MEMBER', 'The gateway that is to vote; nothing happens if it already does'),
    dryRun,
    reason: optionalReason,
  },
  async run({ api, layout, print }, { to, dryRun, reason }) {
    const { node, name, from, state } = await api.cluster.switchoverPlan.query({ member: to });
    if (state === 'done')
      return print({ voter: node, steps: [], done: true }, `${name} is already the voter`);
    const steps = [
      `${name} starts etcd and copies its data from ${from}`,
      `${name} becomes the voter, and ${from} becomes its standby and stops etcd`,
      'mail is not interrupted; changes wait for a few seconds',
    ];
    if (dryRun) return print({ voter: node, steps }, steps);
    await api.cluster.switchover.mutate({ member: node, reason });
    console.error(
      'The cluster continues even if you interrupt this command. To see the progress: sealgate cluster',
    );
    await followSwitchover(api, layout, node);
    print({ voter: node, steps, done: true }, `${name} is the voter, and ${from} is its standby`);
  },
});

export function describeSwitchover({ name, stage, givenUp: failure }: Switchover): string {
  if (stage === 'undone') return `the switchover to ${name} was undone: ${failure}`;
  if (stage === 'joining') return `switchover: ${name} is copying the etcd data`;
  return `switchover: ${name} votes, and the previous voter is leaving etcd`;
}

/** The ledger reopens its log at each role change. */
async function loadWritableStatus(api: Api): Promise<Output<'cluster.status'>> {
  const status = await api.cluster.status.query();
  if (status.writable || status.switchover?.stage === 'undone') return status;
  throw new CommandFailed(`No changes can be made: ${status.reason}.`);
}

async function followSwitchover(api: Api, layout: Layout, node: string): Promise<void> {
  const report = createProgressReporter();
  for (; ; await sleep(POLL_MS)) {
    const { switchover, members } = await awaitGateway(
      layout,
      () => loadWritableStatus(api),
      CONTINUATION_NOTE,
    );
    if (switchover?.stage === 'undone')
      throw new CommandFailed(
        `The switchover was undone, and the roles are unchanged: ${switchover.givenUp}`,
      );
    if (switchover) report(describeSwitchover(switchover));
    else if (members.some((member) => member.node === node && member.role === 'voter')) return;
    else throw new CommandFailed('The members have changed in the meantime: sealgate cluster');
  }
}
