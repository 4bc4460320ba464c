/**
 * The `keys` process, the only one that holds private keys. It signs and unwraps on request and never hands out a key.
 * Operations on HSM keys are delegated to the `hsm` process.
 *
 * It reads no external input, listens only on Unix sockets, and should run as its own user with RLIMIT_CORE 0. It fails
 * to start, with a clear error, if the node key cannot open the cluster key.
 */

import { createHsmClient } from '#node/pki/hsm/client.ts';
import type { RunningProcess, StartProcess } from '#node/platform/runtime/running-process.ts';
import { ShutdownStack } from '#node/platform/runtime/shutdown-stack.ts';
import { waitFor } from '#node/platform/runtime/wait-for.ts';
import { createLeaderClient, createLedgerClient } from '#node/storage/ledger/client.ts';
import { isLogUnavailable } from '#node/storage/ledger/execute.ts';
import { ClusterKeyPendingError } from './cluster-key.ts';
import { runKeys } from './run-keys.ts';

/** A new member gets the cluster key only once another token trusts its own. */
const WAIT_WITH_HSM = 'the event log, or on a new member for `sealgate hsm trust`';

export const start: StartProcess = async ({ settings, layout, log }) => {
  const shutdown = new ShutdownStack();
  const ledger = shutdown.add(createLedgerClient(layout.ledgerSocket));
  const leaderClient = shutdown.add(createLeaderClient(layout.ledgerSocket));
  const hsm = shutdown.add(settings.hsm ? createHsmClient(layout) : null);
  const token = hsm && { hsm, append: ledger.append, isLeader: leaderClient.isLeader };
  const offlineAwareLedger = { ...ledger, readStream: ledger.offline.readStream }; // Secrets made offline are usable at once.
  const run = (): Promise<RunningProcess> =>
    runKeys(layout, offlineAwareLedger, log, settings.statusKeyFile, hsm, token);
  const isTransient = (error: unknown): boolean =>
    isLogUnavailable(error) || error instanceof ClusterKeyPendingError;
  shutdown.add(await waitFor(log, settings.hsm ? WAIT_WITH_HSM : 'the event log', run, isTransient));
  return shutdown;
};
