/** `sealgate cluster recover`. A generation is the life of one etcd cluster; each recovery starts a new one. */

import { CommandFailed } from '#node/admin/client/admin-client.ts';
import type { Api, Output } from '#node/admin/client/api.ts';
import { readClusterFile } from '#node/cluster/membership/cluster-file.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { command, dryRunOptions, flag, option, requireOption } from '../core/command.ts';
import { flatten, formatTime } from '../core/output.ts';
import { getMember } from './cluster-find-member.ts';
import { keyLossWarnings } from './cluster-keys.ts';
import { awaitGateway } from './cluster-wait.ts';

type Status = Output<'cluster.status'>;
type Member = Status['members'][number];

export const recoverCommand = command({
  summary: 'Continue on this gateway after the majority is permanently lost',
  details:
    'The members that you name are removed, and must join again as new members. Name `none` if no member is lost, as when an external etcd has lost its data.',
  options: {
    confirmDead: option('MEMBER,…', 'Members that are permanently lost; required unless --cancel is given'),
    cancel: flag('Cancel the recovery'),
    ...dryRunOptions,
  },
  async run({ api, layout, print }, { confirmDead, cancel, dryRun, reason }) {
    if (cancel) {
      await api.cluster.recover.mutate({
        confirmDead: [],
        cancel,
        reason: requireOption(reason, 'reason'),
      });
      return print({ cancelled: true }, 'cancelled: this gateway waits for the majority again');
    }
    const names = confirmDead === 'none' ? [] : requireOption(confirmDead, 'confirm-dead').split(',');
    const status = await api.cluster.status.query();
    const members = names.map((name) => getMember(status, name));
    const dead = members.map(({ node }) => node);
    const { upToDateAtMs } = await api.cluster.recoverPlan.query();
    const steps = [...recoverySteps(status, members), ...missedChangesWarning(status, members, upToDateAtMs)];
    const warnings = await keyLossWarnings(api, members);
    if (dryRun) return print({ dead, steps, warnings, upToDateAtMs }, steps, warnings);
    const request = { confirmDead: dead, reason: requireOption(reason, 'reason') };
    for (const warning of warnings) console.error(warning);
    const running = readClusterFile(layout)?.recovering;
    const isRepeated = running?.dead.toSorted().join() === dead.toSorted().join();
    if (!isRepeated) await api.cluster.recover.mutate(request);
    await followRecovery(api, layout, running?.generation ?? status.generation + 1);
    print({ dead, steps, upToDateAtMs, done: true }, steps, 'see: sealgate cluster');
  },
});

/** Resolves once the new generation is recorded in the event log. */
async function followRecovery(api: Api, layout: Layout, generation: number): Promise<void> {
  const continuationNote =
    'The gateway continues the recovery even if this command ends. To follow it, repeat the command; to cancel: sealgate cluster recover --cancel --reason TEXT';
  console.error(continuationNote);
  const requireEnd = async (): Promise<void> => {
    if (!readClusterFile(layout)?.recovering) return;
    const { reason } = await api.cluster.status.query();
    throw new CommandFailed(reason || 'the new generation is being recorded');
  };
  await awaitGateway(layout, requireEnd, continuationNote);
  const file = readClusterFile(layout);
  if (file === null || file.generation < generation)
    throw new CommandFailed(`No new generation has begun: ${file?.removed || 'the recovery was cancelled'}.`);
}

/** Only gateways can have changes that this one lacks. */
function missedChangesWarning({ writable }: Status, dead: readonly Member[], upToDateAtMs: number): string[] {
  const names = dead.flatMap(({ name, role }) => (role === 'witness' ? [] : name)).join(', ');
  if (writable || names === '') return [];
  return [
    `!! this gateway may have missed changes since ${formatTime(upToDateAtMs)} UTC. Those that only ${names} recorded will be missing:`,
    '   mail to new keys cannot be decrypted, and revocations, erasures and new rules do not apply',
    '   messages that were deleted, bounced or put on hold there meanwhile can be delivered',
    `   keep the data directory of ${names}: after a rejoin, its keys, passwords, revocations and erasures can be merged`,
  ];
}

function recoverySteps(
  { members, generation, writable, external }: Status,
  dead: readonly Member[],
): string[] {
  const isEmbedded = external === '';
  return flatten([
    dead.map(({ name, node }) => `${name} (${node}) is declared dead, and can never rejoin under this ID`),
    `generation ${generation + 1} begins here, from the longest log of the gateways that respond`,
    isEmbedded &&
      members.some(({ isSelf, role }) => isSelf && role === 'voter') &&
      "any later events in this gateway's etcd are first read from a copy of its data",
    isEmbedded
      ? 'this gateway is the only voter; the surviving gateways follow it; members that join later add voters'
      : 'the external etcd gets the keys of the new generation; those of the old one stay as they are',
    writable && '!! the cluster can make changes: this would be refused',
  ]);
}
