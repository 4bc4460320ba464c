/** Dependencies of the sign-in code, and its helpers for recording events. */
import { randomUUID } from 'node:crypto';
import { effectiveSignInPolicy, type SignInPolicy } from '#domain/admin/operators/sign-in-settings.ts';
import type { Decider } from '#domain/kernel/decider.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import { type DeciderRefusal, refusal } from '#node/admin/server/api/decider-refusals.ts';
import { toRefusal } from '#node/admin/server/api/to-refusal.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import type { FetchPort } from '#node/platform/fetch/port.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { withTimeout } from '#node/platform/runtime/timeout.ts';
import { type Execution, execute } from '#node/storage/ledger/execute.ts';
import type { ModelsFeed } from '#node/storage/ledger/models-feed.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import type { SignInProjection } from '#projections/sign-in.ts';

/** Operators may be signing in to diagnose an outage, so the wait for an unresponsive event log is limited. */
const LOG_TIMEOUT_MS = 10_000;

export interface SignInDeps {
  readonly ledger: Pick<LedgerPort, 'append' | 'readStream'> & {
    head(level?: 'quorum'): Promise<{ readonly position: bigint }>;
    status(): Promise<{ readonly writable: boolean }>;
    readonly offline: Pick<LedgerPort['offline'], 'status'>;
  };
  readonly settings: {
    readonly node: string;
    readonly timeZone?: string | undefined;
    /** Demo mode. */
    readonly tryOut?: boolean;
  };
  readonly feed: Pick<ModelsFeed, 'waitForPosition'>;
  readonly models: { readonly signIn: SignInProjection };
  readonly keys: Pick<KeysPort, 'sealToken' | 'openToken'>;
  readonly fetch: Pick<FetchPort, 'exchange'>;
  readonly log: Log;
  readonly nowMs: () => number;
}

export const getSignInPolicy = ({ models, settings }: SignInDeps): SignInPolicy =>
  effectiveSignInPolicy(models.signIn.settings.policy, settings.tryOut === true);

/** An operator acting on their own behalf. */
export const selfActor = (operator: string, atMs: number, reason = ''): Actor => ({
  actor: `operator/${operator}`,
  reason,
  requestId: randomUUID(),
  atMs,
});

/** The gateway acting on what the identity provider says. */
export const systemActor = (atMs: number, reason = ''): Actor => ({
  ...selfActor('', atMs, reason),
  actor: 'system',
});

/** Resolves to null if the event log fails or times out. The work may still continue. */
export const tryEventLog = <T>(work: Promise<T>): Promise<T | null> =>
  withTimeout(work, LOG_TIMEOUT_MS).catch(() => null);

export const isWritable = async ({ ledger }: SignInDeps): Promise<boolean> =>
  (await tryEventLog(ledger.status()))?.writable === true;

export async function catchUp({ ledger, feed }: SignInDeps): Promise<void> {
  await feed.waitForPosition((await ledger.head()).position);
}

/** Executes a command and waits until the read model reflects it. Rejects with AdminRefusal if the append fails. */
export async function tryExecute<C, E extends { readonly type: string }, S, R extends string>(
  deps: SignInDeps,
  decider: Decider<C, E, S, R>,
  stream: string,
  command: C,
  actor: Actor,
): Promise<Execution<E, S, R>> {
  try {
    const execution = await execute(deps.ledger, decider, stream, command, actor);
    await catchUp(deps);
    return execution;
  } catch (error) {
    throw toRefusal(error as Error);
  }
}

/** Like `tryExecute`, but also rejects if the decider refuses. Returns the events. */
export async function executeOrThrow<C, E extends { readonly type: string }, S, R extends DeciderRefusal>(
  deps: SignInDeps,
  decider: Decider<C, E, S, R>,
  stream: string,
  command: C,
  actor: Actor,
): Promise<readonly E[]> {
  const execution = await tryExecute(deps, decider, stream, command, actor);
  if (execution.kind === 'refused') throw refusal(execution.refusal);
  return execution.events;
}
