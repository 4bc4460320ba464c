/**
 * Lets a client ask the operator before a change raises the log format, which rules out a downgrade.
 *
 * Whether a call needs a newer format often depends on its input, so the guard watches what the call appends. It refuses
 * the call only while nothing has been recorded, so that the client can simply repeat it without the guard.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import { requiredFormat } from '#node/storage/ledger/log/format-gate.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { AdminRefusal } from './admin-request.ts';

interface GuardedCall {
  state: 'watched' | 'refused' | 'released';
}

const currentCall = new AsyncLocalStorage<GuardedCall>();

const downgradeRefusal = (): AdminRefusal => new AdminRefusal('ends-downgrade', 'audit.endsDowngrade');

/** The ledger for services. Outside `runKeepingLogFormat`, it behaves like the given one. */
export function withDowngradeGuard(ledger: LedgerPort, models: ReadModels): LedgerPort {
  return {
    ...ledger,
    async append(batch, expect) {
      checkFormat(models, requiredFormat(batch));
      markCallIrreversible();
      return ledger.append(batch, expect);
    },
  };
}

/** Rejects with `ends-downgrade` if the first append of `run` needs a newer log format, even if `run` catches the error. */
export async function runKeepingLogFormat<Result>(run: () => Promise<Result>): Promise<Result> {
  const call: GuardedCall = { state: 'watched' };
  try {
    const result = await currentCall.run(call, run);
    if (call.state === 'refused') throw downgradeRefusal();
    return result;
  } finally {
    call.state = 'released'; // Timers and jobs that the call started inherit its context.
  }
}

/** A service that acts first and records the event afterwards must call this before it acts. */
export function checkLogFormatFor(
  { models }: { readonly models: ReadModels },
  kind: string,
  schema = 1,
): void {
  checkFormat(models, requiredFormat([{ kind, schema }]));
}

/** From here on, the current call is not refused, because it could not be repeated. */
export function markCallIrreversible(): void {
  const call = currentCall.getStore();
  if (call?.state === 'watched') call.state = 'released';
}

/** Uses the read models, because some actions must work while the ledger is down. */
function checkFormat(models: ReadModels, neededFormat: number): void {
  const call = currentCall.getStore();
  if (call?.state === 'watched' && neededFormat > models.signIn.logFormat) call.state = 'refused';
  if (call?.state === 'refused') throw downgradeRefusal();
}
