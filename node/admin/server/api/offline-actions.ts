/** What operators can and cannot do without a majority (docs/development/adr/0026-offline-operation.md). */
import { setTimeout as sleep } from 'node:timers/promises';
import { isMajorityMissing } from '#consensus/event-log.ts';
import type { Decider } from '#domain/kernel/decider.ts';
import type { OfflineActionCalls } from '#node/mail/offline/action-calls.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import { type Actor, AdminRefusal } from './admin-request.ts';
import type { DeciderRefusal } from './decider-refusals.ts';
import type { PlainTextCode } from './refusal-text.ts';
import { perform, type ServiceDeps, type WithOptionalTime } from './service-deps.ts';
import { throwRefusal } from './to-refusal.ts';

const OFFLINE_START_MS = 4000; // Offline operation begins a few seconds after the majority is lost.
const POLL_MS = 100;

export interface OfflineActionDeps extends ServiceDeps {
  readonly protect: OfflineActionCalls;
}

interface StatusDeps {
  readonly ledger: Pick<LedgerPort, 'status'>;
}

/** False if the `ledger` process does not respond. */
export const lacksMajority = ({ ledger }: StatusDeps): Promise<boolean> =>
  ledger.status().then(
    ({ writeBlocker }) => writeBlocker === 'no-quorum',
    () => false,
  );

/** For an action that has no merge rule. `text` tells the operator why it waits, and what to do instead. */
export async function requireMajority(
  deps: StatusDeps,
  text: PlainTextCode & `offline.${string}`,
): Promise<void> {
  if (await lacksMajority(deps)) throw new AdminRefusal('not-writable', text);
}

/** Where an action that has a merge rule would be recorded now. Rejects if it cannot be. */
export async function requireRecording({ ledger, nowMs }: ServiceDeps): Promise<'log' | 'journal'> {
  const deadlineMs = performance.now() + OFFLINE_START_MS;
  for (; ; await sleep(POLL_MS)) {
    const { writable, writeBlocker, reason } = await ledger.status().catch(throwRefusal);
    if (writable) return 'log';
    if (writeBlocker === 'no-quorum') {
      const { active, untilMs } = await ledger.offline.status().catch(throwRefusal);
      if (active) return 'journal';
      if (untilMs === null) throw new AdminRefusal('not-writable', 'offline.off');
      if (untilMs <= nowMs()) throw new AdminRefusal('not-writable', 'offline.ended');
      if (performance.now() < deadlineMs) continue;
      if (isMajorityMissing(reason)) throw new AdminRefusal('not-writable', 'offline.noMajority');
    }
    throw new AdminRefusal('not-writable', 'general.notWritable', { detail: reason });
  }
}

/** Like `perform`, but during offline operation the event goes into the offline journal. It is on disk in both cases. */
export async function performOrJournal<C, E extends { readonly type: string }, S, R extends DeciderRefusal>(
  deps: OfflineActionDeps,
  decider: Decider<C, E, S, R>,
  stream: string,
  command: WithOptionalTime<C>,
  actor: Actor,
): Promise<void> {
  const ledger = (await requireRecording(deps)) === 'log' ? deps.ledger : toForkedLedger(deps);
  await perform({ ...deps, ledger }, decider, stream, command, actor);
}

const toForkedLedger = ({ ledger, protect }: OfflineActionDeps): LedgerPort => ({
  ...ledger,
  readStream: (stream) => protect.readForkedStream({ stream }),
  append: (batch, expected) => protect.appendOperatorAction({ batch, expected }),
});
