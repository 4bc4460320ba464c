/**
 * What every service depends on (read models, the ledger, other processes), and how it executes commands. A decider is
 * a pure function that turns a command and a stream's state into events, or refuses the command.
 */

import type { Decider } from '#domain/kernel/decider.ts';
import type { Setting } from '#domain/kernel/setting.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import type { ProcessContext } from '#node/platform/runtime/running-process.ts';
import { execute } from '#node/storage/ledger/execute.ts';
import type { ModelsFeed } from '#node/storage/ledger/models-feed.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import type { SystemQueuePorts } from '#node/storage/queue/queue-writer.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { type Actor, AdminRefusal } from './admin-request.ts';
import { type DeciderRefusal, refusal } from './decider-refusals.ts';
import { throwRefusal, toRefusal } from './to-refusal.ts';

export interface ServiceDeps extends ProcessContext, Pick<SystemQueuePorts, 'systemQueue'> {
  readonly ledger: LedgerPort;
  readonly keys: KeysPort;
  readonly models: ReadModels;
  readonly feed: ModelsFeed;
  readonly nowMs: () => number;
  /** Set in a past view: its time, and the current read models. */
  readonly pastView?: { readonly atMs: number; readonly currentModels: ReadModels };
}

/** The current time, or that of the past view. */
export const effectiveNowMs = ({ pastView }: Pick<ServiceDeps, 'pastView'>): number =>
  pastView?.atMs ?? Date.now();

/** A command whose time defaults to the actor's. */
export type WithOptionalTime<C> = C extends unknown ? Omit<C, 'at'> & { readonly at?: number } : never;

/** Executes a command and waits until the local read models reflect it. Rejects with AdminRefusal. */
export async function perform<C, E extends { readonly type: string }, S, R extends DeciderRefusal>(
  deps: ServiceDeps,
  decider: Decider<C, E, S, R>,
  stream: string,
  command: WithOptionalTime<C>,
  actor: Actor,
): Promise<S> {
  const timedCommand = { ...command, at: command.at ?? actor.atMs } as C;
  const result = await execute(deps.ledger, decider, stream, timedCommand, actor).catch(throwRefusal);
  if (result.kind === 'refused') throw refusal(result.refusal);
  await awaitReadModels(deps).catch((error: Error) => {
    throw new AdminRefusal('unavailable', 'general.savedNotApplied', { cause: toRefusal(error) });
  });
  return result.state;
}

/** Records a setting's new value, unless it has that value already. Rejects with AdminRefusal. */
export async function recordSetting<Value>(
  deps: ServiceDeps,
  setting: Setting<Value, DeciderRefusal>,
  value: NoInfer<Value>,
  actor: Actor,
): Promise<void> {
  await perform(deps, setting, setting.stream, { value }, actor);
}

/** Waits until the read models have reached the head of the event log. */
export async function awaitReadModels(deps: Pick<ServiceDeps, 'ledger' | 'feed'>): Promise<void> {
  const { position } = await deps.ledger.head();
  await deps.feed.waitForPosition(position);
}
