/**
 * Draining and removing cluster members.
 *
 * The commands only record the request; the cluster carries it out. They then report its progress on standard error, so interrupting them
 * changes nothing.
 */

import {
  type CommandContext,
  type Commands,
  command,
  flag,
  optionalReason,
  requireOption,
  type Values,
} from '../core/command.ts';
import { flatten } from '../core/output.ts';
import { departureOptions, followDeparture, type Target } from './cluster-departure.ts';
import { divergenceLossWarnings } from './cluster-diverged.ts';
import { getMember, MEMBER_DETAILS, memberArg } from './cluster-find-member.ts';
import { keyLossWarnings } from './cluster-keys.ts';
import { describeHistory, removalSteps, unreplicatedMailWarnings } from './cluster-removal-plan.ts';

const removeOptions = { allowPair: flag('Allow the cluster to shrink to two members'), ...departureOptions };

export const membershipCommands: Commands = {
  'cluster drain': command({
    summary: "Move a gateway's messages to the others, and stop it accepting mail",
    details: `It stays a member. ${MEMBER_DETAILS}`,
    args: { member: memberArg },
    options: { cancel: flag('Accept mail again'), reason: optionalReason },
    async run(context, { member, cancel, reason }) {
      const { api, print } = context;
      const target = getMember(await api.cluster.status.query(), member);
      if (cancel) return cancelDeparture(context, target, reason);
      await api.cluster.drain.mutate({ member: target.node, on: true, reason });
      await followDeparture(context, target);
      print(
        { member: target.node, done: true },
        `${target.name} has no messages and accepts none, until sealgate cluster drain ${target.name} --cancel`,
      );
    },
  }),

  'cluster remove': command({
    summary: 'Drain a member and remove it permanently',
    details: `The cluster key, which encrypts the secrets in the event log, is replaced. ${MEMBER_DETAILS}`,
    args: { member: memberArg },
    options: removeOptions,
    run: (context, { member, ...options }) => removeMember(context, member, options),
  }),

  'cluster leave': command({
    summary: 'Drain this gateway and remove it from its cluster',
    options: removeOptions,
    run: (context, options) => removeMember(context, null, options),
  }),
};

async function cancelDeparture(
  { api, print }: CommandContext,
  { node, name }: Target,
  reason: string,
): Promise<void> {
  await api.cluster.drain.mutate({ member: node, on: false, reason });
  print({ member: node, cancelled: true }, `${name} stays a member and accepts mail again`);
}

/** A null `nameOrId` means this gateway. */
async function removeMember(
  context: CommandContext,
  nameOrId: string | null,
  { allowPair, withoutDrain, cancel, dryRun, reason }: Values<typeof removeOptions>,
): Promise<void> {
  const { api, print } = context;
  const status = await api.cluster.status.query();
  const member = getMember(status, nameOrId ?? status.self);
  const { node } = member;
  const history = await describeHistory(api, member, withoutDrain);
  const steps = flatten(removalSteps(member, status, withoutDrain, history.steps));
  const warnings = [
    ...unreplicatedMailWarnings(status, node, withoutDrain),
    ...history.warnings,
    ...(await divergenceLossWarnings(api, status, member)),
    ...(await keyLossWarnings(api, [member])),
  ];
  if (dryRun) return print({ member: node, steps, warnings }, steps, warnings);
  requireOption(reason, 'reason');
  if (cancel) return cancelDeparture(context, member, reason);
  for (const warning of warnings) console.error(warning);
  const { leaves: isLeaving } = await api.cluster.takeOut.mutate({
    member: node,
    toPair: allowPair,
    withoutDrain,
    reason,
  });
  if (isLeaving) await followDeparture(context, member);
  print(
    { member: node, steps, done: true },
    steps,
    member.isSelf ? 'stop this gateway now; to use it again, let it join again' : 'see: sealgate cluster',
  );
}
