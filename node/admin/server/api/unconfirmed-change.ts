/**
 * Finds the gateways that lack a change, so that every client can warn about them without each procedure's help.
 *
 * A call has changed something if the event log or the offline journal has grown, whichever process wrote to it.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import type { PeerProxyClient } from '#node/cluster/peer/peer-proxy-client.ts';
import type { OtherGateways } from '#node/cluster/requests/other-gateways.ts';
import { withTimeout } from '#node/platform/runtime/timeout.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';

const LEDGER_TIMEOUT_MS = 1000; // Some calls must work while the ledger is down.
const LAGGING_TIMEOUT_MS = 250; // A series of changes must not wait the full time for the same gateway again and again.
const LAGGING_FOR_MS = 30_000;

export interface UnconfirmedChange {
  /** The names of the gateways that have not confirmed it. Empty if all have, or if nothing was changed. */
  readonly gateways: readonly string[];
  /** The change deleted, bounced or held a message, of which those gateways may have a copy. */
  readonly stopsMessages: boolean;
}

/** Runs a call. `findUnconfirmed` then asks the other gateways, and never rejects. */
export type ChangeWatcher = <Result>(
  run: () => Promise<Result>,
) => Promise<{ result: Result; findUnconfirmed(): Promise<UnconfirmedChange> }>;

interface Deps {
  readonly ledger: Pick<LedgerPort, 'head'> & { readonly offline: Pick<LedgerPort['offline'], 'status'> };
  readonly gateways: Pick<OtherGateways, 'isStandalone' | 'queryAll'>;
  readonly peerProxy: Pick<PeerProxyClient, 'waitUntilStored'>;
}

interface Recorded {
  readonly position: bigint;
  readonly offlineChanges: number;
}

/** Stands in for a state that could not be read, so that the call counts as a change. */
const NOTHING_RECORDED: Recorded = { position: 0n, offlineChanges: 0 };

const currentCall = new AsyncLocalStorage<{ stopsMessages: boolean }>();

/** Notes that the current call has deleted, bounced or held a message. */
export function markMessageStopped(): void {
  const call = currentCall.getStore();
  if (call) call.stopsMessages = true;
}

const orNull = <T>(pending: Promise<T>): Promise<T | null> =>
  withTimeout(pending, LEDGER_TIMEOUT_MS).catch(() => null);

export function createChangeWatcher({ ledger, gateways, peerProxy }: Deps): ChangeWatcher {
  /** The gateways whose last confirmation did not arrive within the full time, and until when they count as lagging. */
  const laggingUntilMs = new Map<string, number>();

  function waitUntilStored(node: string, position: bigint): Promise<boolean | null> {
    const confirmation = peerProxy.waitUntilStored(node, position).then((isStored) => {
      if (isStored) laggingUntilMs.delete(node);
      else laggingUntilMs.set(node, performance.now() + LAGGING_FOR_MS);
      return isStored;
    });
    const isLagging = performance.now() < (laggingUntilMs.get(node) ?? 0);
    return isLagging ? withTimeout(confirmation, LAGGING_TIMEOUT_MS) : confirmation;
  }

  async function readRecorded(): Promise<Recorded | null> {
    if (gateways.isStandalone) return null;
    const results = await orNull(Promise.all([ledger.head(), ledger.offline.status()]));
    return results && { position: results[0].position, offlineChanges: results[1].changes };
  }

  async function listLacking(hasChange: (node: string) => Promise<boolean | null>): Promise<string[]> {
    const responses = await gateways.queryAll(hasChange);
    return responses.flatMap(({ name, response }) => (response ? [] : [name]));
  }

  async function findLacking(before: Recorded, stopsMessages: boolean): Promise<string[]> {
    const after = await readRecorded();
    // The ledger is busy or down, so only the gateways that are down are known to lack a change.
    if (after === null) return listLacking(async () => !stopsMessages);
    if (after.offlineChanges > before.offlineChanges) return listLacking(async () => false);
    if (after.position === before.position && !stopsMessages) return [];
    // The gateway that has the message records the action, so the event may not be here yet.
    const { position } = (stopsMessages && (await orNull(ledger.head('quorum')))) || after;
    return listLacking((node) => waitUntilStored(node, position));
  }

  return async (run) => {
    const before = (await readRecorded()) ?? NOTHING_RECORDED;
    const call = { stopsMessages: false };
    const result = await currentCall.run(call, run);
    return {
      result,
      findUnconfirmed: async () => ({ ...call, gateways: await findLacking(before, call.stopsMessages) }),
    };
  };
}
