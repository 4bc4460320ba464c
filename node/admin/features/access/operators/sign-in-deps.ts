/** What the sign-in is made of, and how it records. */
import { randomUUID } from 'node:crypto';
import { setTimeout as wait } from 'node:timers/promises';
import type { Decider } from '#domain/kernel/decider.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import { metaOf, refusal, toRefusal } from '#node/admin/server/api/service-deps.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import type { FetchPort } from '#node/platform/fetch/port.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { type Execution, execute } from '#node/storage/ledger/execute.ts';
import type { ModelsFeed } from '#node/storage/ledger/models-feed.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import type { SignInProjection } from '#projections/sign-in.ts';

/** Operators sign in to find out what is wrong: they do not wait longer for a log that does not answer. */
const LOG_WAIT_MS = 10_000;

export interface SignInDeps {
  readonly ledger: Pick<LedgerPort, 'append' | 'readStream'> & {
    head(level?: 'quorum'): Promise<{ readonly position: bigint }>;
    status(): Promise<{ readonly writable: boolean }>;
  };
  readonly feed: Pick<ModelsFeed, 'reached'>;
  readonly models: { readonly signIn: SignInProjection };
  readonly keys: Pick<KeysPort, 'sealToken' | 'openToken'>;
  readonly fetch: Pick<FetchPort, 'exchange'>;
  readonly log: Log;
  readonly nowMs: () => number;
}

/** The operator, of their own accord. */
export const selfActor = (operator: string, atMs: number, reason = ''): Actor => ({
  actor: `operator/${operator}`,
  reason,
  requestId: randomUUID(),
  atMs,
});

/** Null when the log has not answered in time, or has failed. The work may still go on. */
export const withTimeout = <T>(work: Promise<T>): Promise<T | null> =>
  Promise.race([work.catch(() => null), wait(LOG_WAIT_MS, null, { ref: false })]);

export const isWritable = async ({ ledger }: SignInDeps): Promise<boolean> =>
  (await withTimeout(ledger.status()))?.writable === true;

export async function catchUp({ ledger, feed }: SignInDeps): Promise<void> {
  await feed.reached((await ledger.head()).position);
}

/** Executes a command and waits until the read model shows it. Rejects with AdminRefusal when the log does not take it. */
export async function attempt<C, E extends { readonly type: string }, S, R extends string>(
  deps: SignInDeps,
  decider: Decider<C, E, S, R>,
  stream: string,
  command: C,
  by: Actor,
): Promise<Execution<E, S, R>> {
  try {
    const done = await execute(deps.ledger, decider, stream, command, metaOf(by));
    await catchUp(deps);
    return done;
  } catch (error) {
    throw toRefusal(error as Error);
  }
}

/** The same, and a refusal of the decider rejects, too. Gives the events. */
export async function record<C, E extends { readonly type: string }, S, R extends string>(
  deps: SignInDeps,
  decider: Decider<C, E, S, R>,
  stream: string,
  command: C,
  by: Actor,
): Promise<readonly E[]> {
  const done = await attempt(deps, decider, stream, command, by);
  if (done.kind === 'refused') throw refusal(done.refusal);
  return done.events;
}
