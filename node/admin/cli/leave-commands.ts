/** `sealgate cluster leave`, `remove` and `drain`: a member goes, or is emptied. What they ask for is done by the cluster. */

import type { ResidentKeys } from '#node/admin/features/pki/hsm-keys/hsm-keys-types.ts';
import type { ClusterMemberRow, ClusterStatus } from '#node/admin/features/system/cluster/cluster-types.ts';
import { CommandFailed } from './admin-client.ts';
import { type Command, type CommandContext, counted, needed, UsageError } from './command.ts';
import { followDeparture } from './follow-departure.ts';
import { uncopiedWarnings } from './uncopied-warnings.ts';

export const clusterRemove: Command = {
  usage: 'cluster remove MEMBER --reason TEXT [--to-pair] [--without-drain | --cancel] [--dry-run]',
  does: 'takes a member out for good (node id or name), after it has given its mails to the others; the cluster key is replaced',
  options: ['reason'],
  switches: ['to-pair', 'without-drain', 'cancel', 'dry-run'],
  async run(context) {
    return removeMember(context, namedIn(context));
  },
};

export const clusterLeave: Command = {
  usage: 'cluster leave --reason TEXT [--to-pair] [--without-drain | --cancel] [--dry-run]',
  does: 'takes this gateway out of its cluster, after it has given its mails to the others; --cancel stops that',
  options: ['reason'],
  switches: ['to-pair', 'without-drain', 'cancel', 'dry-run'],
  async run(context) {
    const { self } = await context.admin.query<ClusterStatus>('cluster.status');
    return removeMember(context, self);
  },
};

export const clusterDrain: Command = {
  usage: 'cluster drain MEMBER --reason TEXT [--cancel]',
  does: 'lets a gateway give its mails to the others and accept none, but stay a member; --cancel: it goes on as before',
  options: ['reason'],
  switches: ['cancel'],
  async run(context) {
    const member = await memberOf(context, namedIn(context));
    const reason = needed(context, 'reason');
    if (context.options.cancel) return stay(context, member, reason);
    await context.admin.change('cluster.drain', { member: member.node, on: true, reason });
    await followDeparture(context.admin, member);
    context.print({ member: member.node, done: true }, [
      `${member.name} has no mails and accepts none, until sealgate cluster drain ${member.name} --cancel --reason TEXT`,
    ]);
    return true;
  },
};

function namedIn({ words: [member] }: CommandContext): string {
  if (!member) throw new UsageError('a member is needed');
  return member;
}

async function memberOf({ admin }: CommandContext, asked: string): Promise<ClusterMemberRow> {
  const { members } = await admin.query<ClusterStatus>('cluster.status');
  const member = members.find(({ node, name }) => node === asked || name === asked);
  if (!member) throw new CommandFailed('There is no such member: sealgate cluster');
  return member;
}

async function stay(
  { admin, print }: CommandContext,
  { node, name }: ClusterMemberRow,
  reason: string,
): Promise<boolean> {
  await admin.change('cluster.drain', { member: node, on: false, reason });
  print({ member: node, cancelled: true }, [`${name} stays a member and accepts mail again`]);
  return true;
}

async function removeMember(context: CommandContext, asked: string): Promise<boolean> {
  const { admin, options, print } = context;
  const member = await memberOf(context, asked);
  const { node } = member;
  const status = await admin.query<ClusterStatus>('cluster.status');
  const steps = [...stepsOf(member, status, options), ...(await keysLeftBehind(context, member))];
  const withoutDrain = options['without-drain'] === true;
  const warnings = uncopiedWarnings(status, node, withoutDrain);
  if (options['dry-run']) {
    print({ member: node, steps, warnings }, [...steps, ...warnings]);
    return true;
  }
  const reason = needed(context, 'reason');
  if (options.cancel) return stay(context, member, reason);
  const toPair = options['to-pair'] === true;
  for (const warning of warnings) console.error(warning);
  const asking = { member: node, toPair, withoutDrain, reason };
  const { leaves } = await admin.change<{ leaves: boolean }>('cluster.takeOut', asking);
  if (leaves) await followDeparture(admin, member);
  print({ member: node, steps, done: true }, [
    ...steps,
    member.isSelf ? 'stop this gateway now; to use it again, let it join again' : 'see: sealgate cluster',
  ]);
  return true;
}

/** Nothing for an operator whose roles do not show the keys. */
async function keysLeftBehind({ admin }: CommandContext, { name }: ClusterMemberRow): Promise<string[]> {
  const found = await admin.query<ResidentKeys>('residentKeys.read').catch((error: unknown) => {
    if (error instanceof CommandFailed) return null;
    throw error;
  });
  const only = found?.keys.filter(({ gateways }) => gateways.length === 1 && gateways[0] === name) ?? [];
  if (only.length === 0) return [];
  const keys = counted(only.length, 'private key is', 'private keys are');
  return [
    `!  ${keys} in its HSM alone (sealgate hsm keys); mail waits for them until another gateway has that token`,
  ];
}

function stepsOf(
  { name, node, role, alive, isSelf }: ClusterMemberRow,
  { external }: ClusterStatus,
  options: CommandContext['options'],
): string[] {
  const isGateway = role !== 'witness';
  const drains = isGateway && (alive === true || isSelf) && options['without-drain'] !== true;
  return [
    ...(drains ? [`${name} accepts no more mail and gives what it has to the others`] : []),
    `${name} (${node}, ${role}) is no member any more; it can never come back under this id`,
    external === ''
      ? 'its vote and its user of the engine are taken; no gateway talks to it'
      : 'no gateway talks to it; take away its user of the external etcd yourself',
    ...(isGateway
      ? [
          'the cluster key is replaced, every key in the vault wrapped anew',
          'the authorities of the cluster are replaced step by step: sealgate cluster says how far',
        ]
      : []),
  ];
}
