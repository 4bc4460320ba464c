/** Follows the departure of a cluster member: a drain (`aim` is `empty`) or a removal (`out`). */

import { setTimeout as sleep } from 'node:timers/promises';
import { CommandFailed } from '#node/admin/client/admin-client.ts';
import type { Api, Output } from '#node/admin/client/api.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { type CommandContext, dryRunOptions, flag } from '../core/command.ts';
import { flatten } from '../core/output.ts';
import { createProgressReporter } from '../core/progress.ts';
import { awaitGateway } from './cluster-wait.ts';

type Status = Output<'cluster.status'>;
type Departure = NonNullable<Status['departure']>;
export type Target = Pick<Status['members'][number], 'node' | 'name'>;

const DEPARTURE_POLL_MS = 1000;

export const departureOptions = {
  withoutDrain: flag('Do not wait for its messages to move to the others'),
  cancel: flag('Cancel the operation'),
  ...dryRunOptions,
};

export const INTERRUPT_NOTE = 'The cluster continues even if you interrupt this command.';

export const cancelHint = (verb: 'drain' | 'replace', name: string): string =>
  `to cancel: sealgate cluster ${verb} ${name} --cancel${verb === 'drain' ? '' : ' --reason TEXT'}`;

/** Only for idempotent calls. The ledger reopens its log when the voters change, and when its gateway is removed. */
export const withRetries = <Result>(layout: Layout, call: () => Promise<Result>): Promise<Result> =>
  awaitGateway(layout, call, 'The request is recorded, and the cluster continues with it: sealgate cluster');

/** Describes a departure that is in progress or has failed. */
export function describeDeparture({ name, aim: purpose, givenUp: failure, reason }: Departure): string {
  if (failure !== '')
    return `!  the last attempt to ${purpose === 'out' ? 'remove' : 'drain'} ${name} failed. At that time: ${failure}\n   to dismiss this notice: sealgate cluster drain ${name} --cancel --reason TEXT`;
  return `   ${name} ${purpose === 'out' ? 'is being removed from the cluster' : 'is kept drained'}${reason && ` (${reason})`}; ${cancelHint('drain', name)}`;
}

/** Resolves once the gateway is removed or, if it is to stay, drained. */
export async function followDeparture({ api, layout }: CommandContext, target: Target): Promise<void> {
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
        ? describeDrain(name, drain, departure.aim)
        : `${name} is not responding: it continues when it is back; if it is permanently lost: sealgate cluster remove ${name}`,
    );
    if (departure.aim === 'empty' && drain?.draining && drain.left === 0) return;
  }
}

export const fetchDrain = (api: Api, { node }: Target) =>
  api.cluster.draining.query({ member: node }).catch(() => null);

export function throwIfAbandoned({ node, name }: Target, { departure }: Status): void {
  if (departure?.node !== node || departure.givenUp === '') return;
  const alternative =
    departure.aim === 'out'
      ? ', or add --without-drain: once it is down, the others deliver its messages, except those without a copy'
      : '';
  throw new CommandFailed(
    `${name} accepts mail again and stays: ${departure.givenUp}. Repeat the command to retry${alternative}.`,
  );
}

export function describeDrain(
  name: string,
  drain: Output<'cluster.draining'>,
  purpose: Departure['aim'],
): string {
  const {
    left: remaining,
    inLine: processing,
    queued,
    held: quarantined,
    handedOver,
    waitsFor: blockedBy,
  } = drain;
  const isCopyingHistory = purpose === 'out' && drain.draining && remaining === 0;
  return flatten([
    `${name}: ${remaining} messages left (${processing} being processed, ${queued} in the queue, ${quarantined} quarantined), ${handedOver} handed over`,
    blockedBy !== '' && blockedBy,
    isCopyingHistory && 'the others are copying its history',
  ]).join('; ');
}
