/**
 * Removing, draining and replacing cluster members.
 *
 * The commands only record the request; the cluster carries it out. They then report its progress on standard error, so interrupting them
 * changes nothing.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { CommandFailed } from '#node/admin/client/admin-client.ts';
import type { Api, Output } from '#node/admin/client/api.ts';
import { formatUncopiedWarning } from '#node/admin/features/system/cluster/uncopied-messages.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import {
  arg,
  type CommandContext,
  type Commands,
  command,
  dryRunOptions,
  flag,
  optionalReason,
  requireOption,
  type Values,
} from '../core/command.ts';
import { createProgressReporter, flatten, indent, type Lines } from '../core/output.ts';
import { divergenceLossWarnings } from './cluster-diverged.ts';
import { historyLossWarnings, historySteps } from './cluster-history.ts';
import { keyLossWarnings } from './cluster-keys.ts';
import { awaitGateway } from './cluster-wait.ts';

type Status = Output<'cluster.status'>;
type Member = Status['members'][number];
type Replacement = NonNullable<Status['replacement']>;
type Target = Pick<Member, 'node' | 'name'>;

const DEPARTURE_POLL_MS = 1000;
const REPLACEMENT_POLL_MS = 2000;

const member = arg('MEMBER');
const MEMBER_DETAILS = 'MEMBER is a name or a node ID.';
const replaceOptions = {
  withoutDrain: flag('Do not wait for its messages to move to the others'),
  cancel: flag('Cancel the operation'),
  ...dryRunOptions,
};
const removeOptions = { allowPair: flag('Allow the cluster to shrink to two members'), ...replaceOptions };

export const membershipCommands: Commands = {
  'cluster drain': command({
    summary: "Move a gateway's messages to the others, and stop it accepting mail",
    details: `It stays a member. ${MEMBER_DETAILS}`,
    args: { member },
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
    args: { member },
    options: removeOptions,
    run: (context, { member, ...options }) => removeMember(context, member, options),
  }),

  'cluster leave': command({
    summary: 'Drain this gateway and remove it from its cluster',
    options: removeOptions,
    run: (context, options) => removeMember(context, null, options),
  }),

  'cluster replace': command({
    summary: 'Replace a gateway',
    details: `Prints a join token if the new gateway has not joined yet. ${MEMBER_DETAILS}`,
    args: { member },
    options: replaceOptions,
    async run({ api, layout, print }, { member, withoutDrain, cancel, dryRun, reason }) {
      const status = await api.cluster.status.query();
      const target = findMember(status, member);
      const history = await describeHistory(api, target, withoutDrain);
      const warnings = [
        ...unreplicatedMailWarnings(status, member, withoutDrain),
        ...history.warnings,
        ...(await divergenceLossWarnings(api, status, target)),
        ...(await keyLossWarnings(api, target ? [target] : [])),
      ];
      if (dryRun) {
        const plan = await api.cluster.replacePlan.query({ member });
        const steps = flatten([history.steps, replacementSteps(plan)]);
        return print({ member: plan.node, steps, warnings }, steps, warnings);
      }
      requireOption(reason, 'reason');
      if (cancel) {
        const { replacement } = status;
        if (replacement && replacement.node !== member && replacement.name !== member)
          throw new CommandFailed(`${member} is not being replaced; ${replacement.name} is.`);
        await api.cluster.endReplacement.mutate({ reason });
        return print(
          { cancelled: true },
          'cancelled: no member is being replaced; completed steps are not undone',
        );
      }
      for (const warning of warnings) console.error(warning);
      await api.cluster.replace.mutate({ member, withoutDrain, reason });
      console.error(
        `${INTERRUPT_NOTE} To see the progress, repeat the command or open the Cluster page; ${cancelHint('replace', member)}`,
      );
      await followReplacement(api, layout, reason);
    },
  }),
};

const INTERRUPT_NOTE = 'The cluster continues even if you interrupt this command.';

const cancelHint = (verb: 'drain' | 'replace', name: string): string =>
  `to cancel: sealgate cluster ${verb} ${name} --cancel${verb === 'drain' ? '' : ' --reason TEXT'}`;

/** Only for idempotent calls. The ledger reopens its log when the voters change, and when its gateway is removed. */
const withRetries = <Result>(layout: Layout, call: () => Promise<Result>): Promise<Result> =>
  awaitGateway(layout, call, 'The request is recorded, and the cluster continues with it: sealgate cluster');

const findMember = ({ members }: Status, nameOrId: string): Member | undefined =>
  members.find(({ node, name }) => node === nameOrId || name === nameOrId);

export function getMember(status: Status, nameOrId: string): Member {
  const member = findMember(status, nameOrId);
  if (!member) throw new CommandFailed(`There is no member ${nameOrId}: sealgate cluster`);
  return member;
}

export const joinCommandLine = (
  role: string,
  { address, token }: { address: string; token: string },
): string => `sealgate ${role === 'witness' ? 'witness' : 'cluster'} join ${address} ${token}`;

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

async function describeHistory(
  api: Api,
  member: Member | undefined,
  withoutDrain: boolean,
): Promise<{ steps: Lines; warnings: string[] }> {
  if (!member || member.role === 'witness') return { steps: [], warnings: [] };
  const history = await api.cluster.history.query();
  const removal = { ...member, isDrained: (member.alive === true || member.isSelf) && !withoutDrain };
  return { steps: historySteps(history, removal), warnings: historyLossWarnings(history, removal) };
}

function removalSteps(
  { name, node, role, alive, isSelf }: Member,
  { external, members }: Status,
  withoutDrain: boolean,
  history: Lines,
): Lines {
  const remaining = members.filter((other) => other.role !== 'witness' && other.node !== node);
  const isGateway = role !== 'witness';
  return [
    isGateway &&
      (alive === true || isSelf) &&
      !withoutDrain &&
      `${name} stops accepting mail and moves its messages to the others`,
    history,
    `${name} (${node}, ${role}) is removed, and can never rejoin under this ID`,
    isGateway &&
      remaining.length === 1 &&
      `all history then has only one copy, on ${remaining[0]!.name}, until another gateway joins`,
    external === ''
      ? 'its vote and its etcd user are removed; no gateway talks to it'
      : 'no gateway talks to it; remove its user from the external etcd yourself',
    isGateway && [
      'the cluster key is replaced, and every stored key is rewrapped',
      "the cluster's CAs are replaced step by step: sealgate cluster shows the progress",
      'it knows the keys of any shared TLS certificates: those from ACME are renewed, and you must replace uploaded ones',
    ],
  ];
}

/** Warns about messages that exist only on the gateway that is about to be removed. */
function unreplicatedMailWarnings(status: Status, nameOrId: string, withoutDrain: boolean): string[] {
  const member = findMember(status, nameOrId);
  if (!member || member.role === 'witness') return [];
  const { node, name, alive } = member;
  const advice =
    'keep its data directory: sealgate cluster join in that directory hands them back to the cluster';
  if (alive !== true)
    return [
      `!  ${name} cannot be asked for messages without a second copy. If it has any, they are not delivered; ${advice}`,
    ];
  const row = status.uncopied.find((entry) => entry.node === node);
  if (!row) return [];
  return indent('!  ', [
    formatUncopiedWarning(row),
    withoutDrain
      ? `they are not delivered after ${name} is removed; ${advice}`
      : `${name} is not removed until they have a copy or have left`,
  ]);
}

/** A departure is a drain (`aim` is `empty`) or a removal (`out`) that is in progress or has failed. */
export function describeDeparture({
  name,
  aim: purpose,
  givenUp: failure,
  reason,
}: NonNullable<Status['departure']>): string {
  if (failure !== '')
    return `!  the last attempt to ${purpose === 'out' ? 'remove' : 'drain'} ${name} failed. At that time: ${failure}\n   to dismiss this notice: sealgate cluster drain ${name} --cancel --reason TEXT`;
  return `   ${name} ${purpose === 'out' ? 'is being removed from the cluster' : 'is kept drained'}${reason && ` (${reason})`}; ${cancelHint('drain', name)}`;
}

/** Resolves once the gateway is removed or, if it is to stay, drained. */
async function followDeparture({ api, layout }: CommandContext, target: Target): Promise<void> {
  const { node, name } = target;
  console.error(`${INTERRUPT_NOTE} To see the progress: sealgate cluster; ${cancelHint('drain', name)}`);
  const report = createProgressReporter();
  for (; ; await sleep(DEPARTURE_POLL_MS)) {
    const status = await withRetries(layout, () => api.cluster.status.query());
    const { members, departure } = status;
    if (!members.some((member) => member.node === node)) return;
    if (departure?.node !== node)
      throw new CommandFailed(`The operation was cancelled: ${name} stays a member.`);
    throwIfAbandoned(target, status);
    const drain = await fetchDrain(api, target);
    report(
      drain
        ? describeDrain(name, drain, departure.aim === 'out')
        : `${name} is not responding: it continues when it is back; if it is permanently lost: sealgate cluster remove ${name}`,
    );
    if (departure.aim === 'empty' && drain?.draining && drain.left === 0) return;
  }
}

const fetchDrain = (api: Api, { node }: Target) =>
  api.cluster.draining.query({ member: node }).catch(() => null);

function throwIfAbandoned({ node, name }: Target, { departure }: Status): void {
  if (departure?.node !== node || departure.givenUp === '') return;
  const alternative =
    departure.aim === 'out'
      ? ', or add --without-drain: once it is down, the others deliver its messages, except those without a copy'
      : '';
  throw new CommandFailed(
    `${name} accepts mail again and stays: ${departure.givenUp}. Repeat the command to retry${alternative}.`,
  );
}

const describeDrain = (
  name: string,
  {
    left: remaining,
    inLine: processing,
    queued,
    held,
    handedOver,
    waitsFor: blockedBy,
    draining,
  }: Output<'cluster.draining'>,
  isLeaving: boolean,
): string =>
  `${name}: ${remaining} messages left (${processing} being processed, ${queued} in the queue, ${held} quarantined), ${handedOver} handed over${blockedBy && `; ${blockedBy}`}${isLeaving && draining && remaining === 0 ? '; the others are copying its history' : ''}`;

function replacementSteps({ steps, node, name, spare: successor }: Output<'cluster.replacePlan'>): string[] {
  const texts = {
    spare: `${successor} has already joined and replaces ${name}`,
    token: 'a join token is created, and the cluster waits until the new gateway has joined and caught up',
    out: `${name} (${node}) is removed permanently`,
    free: `${name} (${node}) is removed; meanwhile one gateway votes, and the other is its standby`,
    'witness-token': 'a join token is created, and the cluster waits until the new witness has joined',
    votes: 'the cluster waits until it has as many voters as before',
  };
  return steps.map((step) => texts[step]);
}

export function describeReplacement({ name, reason, now: progress }: Replacement): string {
  const stage = describeStage(progress);
  return `${name} is being replaced (${reason})${stage && `: ${stage}`}; ${cancelHint('replace', name)}`;
}

function describeStage(progress: Replacement['now']): string {
  switch (progress.stage) {
    case 'token':
      return `waiting for the new ${progress.joins}`;
    case 'starts':
      return `${progress.name} has joined and has not started yet`;
    case 'catches-up':
      return `${progress.name} is catching up, ${progress.behind ?? 'all'} events left`;
    case 'votes':
      return progress.waitsFor || `${progress.there} of ${progress.count} vote`;
    case 'remove':
    case 'done':
      return '';
  }
}

/** Creates a join token when one is needed, and reports each new stage. */
async function followReplacement(api: Api, layout: Layout, reason: string): Promise<void> {
  const report = createProgressReporter();
  let previous: Replacement | null = null;
  for (; ; await sleep(REPLACEMENT_POLL_MS)) {
    const status = await withRetries(layout, () => api.cluster.status.query());
    const { replacement } = status;
    if (!replacement) return reportReplacementEnd(status, previous);
    const { now: progress } = replacement;
    if (progress.stage === 'token' && previous?.now.stage !== 'token') {
      const token = await withRetries(layout, () =>
        api.cluster.token.mutate({ role: progress.joins, reason }),
      );
      console.error(`on the new machine: ${joinCommandLine(progress.joins, token)}`);
    }
    previous = replacement;
    report(
      progress.stage === 'remove' ? await describeRemoval(api, status, replacement) : describeStage(progress),
    );
  }
}

async function describeRemoval(api: Api, status: Status, target: Target): Promise<string> {
  throwIfAbandoned(target, status);
  const { departure } = status;
  if (departure !== null && departure.node !== target.node && departure.givenUp === '')
    return `${target.name} can be removed once ${departure.name} has been drained and removed, or accepts mail again`;
  const drain = await fetchDrain(api, target);
  return drain
    ? describeDrain(target.name, drain, true)
    : `${target.name} is not responding: it is removed after a minute`;
}

/** The replacement is no longer recorded: either it is complete, or someone cancelled it. */
function reportReplacementEnd({ members }: Status, last: Replacement | null): void {
  const isStillMember = members.some(({ node }) => node === last?.node);
  const lacksWitness = last?.now.stage === 'token' && !members.some(({ role }) => role === 'witness');
  if (last === null || isStillMember || lacksWitness)
    throw new CommandFailed('The replacement was cancelled, or is already complete: sealgate cluster');
  console.error(`${last.name} has been replaced`);
}
