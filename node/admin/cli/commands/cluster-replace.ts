/** `sealgate cluster replace`. It only records the request, and then reports on standard error how the cluster carries it out. */

import { setTimeout as sleep } from 'node:timers/promises';
import { CommandFailed } from '#node/admin/client/admin-client.ts';
import type { Api, Output } from '#node/admin/client/api.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { type CommandContext, command, requireOption } from '../core/command.ts';
import { joinCommandLine } from '../core/join-token.ts';
import { flatten } from '../core/output.ts';
import { createProgressReporter } from '../core/progress.ts';
import {
  cancelHint,
  departureOptions,
  describeDrain,
  fetchDrain,
  INTERRUPT_NOTE,
  type Target,
  throwIfAbandoned,
  withRetries,
} from './cluster-departure.ts';
import { divergenceLossWarnings } from './cluster-diverged.ts';
import { findMember, MEMBER_DETAILS, memberArg } from './cluster-find-member.ts';
import { keyLossWarnings } from './cluster-keys.ts';
import { describeHistory, unreplicatedMailWarnings } from './cluster-removal-plan.ts';

type Status = Output<'cluster.status'>;
type Replacement = NonNullable<Status['replacement']>;

const REPLACEMENT_POLL_MS = 2000;

export const replaceCommand = command({
  summary: 'Replace a gateway',
  details: `Prints a join token if the new gateway has not joined yet. ${MEMBER_DETAILS}`,
  args: { member: memberArg },
  options: departureOptions,
  async run(context, { member, withoutDrain, cancel, dryRun, reason }) {
    const { api, layout, print } = context;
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
    if (cancel) return cancelReplacement(context, status, member, reason);
    for (const warning of warnings) console.error(warning);
    await api.cluster.replace.mutate({ member, withoutDrain, reason });
    console.error(
      `${INTERRUPT_NOTE} To see the progress, repeat the command or open the Cluster page; ${cancelHint('replace', member)}`,
    );
    await followReplacement(api, layout, reason);
  },
});

async function cancelReplacement(
  { api, print }: CommandContext,
  { replacement }: Status,
  nameOrId: string,
  reason: string,
): Promise<void> {
  if (replacement && replacement.node !== nameOrId && replacement.name !== nameOrId)
    throw new CommandFailed(`${nameOrId} is not being replaced; ${replacement.name} is.`);
  await api.cluster.endReplacement.mutate({ reason });
  print({ cancelled: true }, 'cancelled: no member is being replaced; completed steps are not undone');
}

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
    ? describeDrain(target.name, drain, 'out')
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
