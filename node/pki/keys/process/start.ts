/**
 * The `keys` process: the only one that holds private keys. It signs and unwraps on request and gives no key out. What a
 * hardware security module holds it has done there, by the `hsm` process.
 *
 * It reads nothing from outside, listens on a Unix socket only, and should run with RLIMIT_CORE 0 and its own user.
 * Fails to start, with a clear error, when the node key does not open the cluster key.
 */

import { hsmClient } from '#node/pki/hsm/client.ts';
import type { StartProcess } from '#node/platform/runtime/running-process.ts';
import { ShutdownStack } from '#node/platform/runtime/shutdown-stack.ts';
import { leaderClient, ledgerClient } from '#node/storage/ledger/client.ts';
import { runKeys } from './run-keys.ts';

export const start: StartProcess = async ({ settings, layout, log }) => {
  const shutdown = new ShutdownStack();
  const ledger = shutdown.add(ledgerClient(layout.ledgerSocket));
  const cluster = shutdown.add(leaderClient(layout.ledgerSocket));
  const hsm = shutdown.add(settings.hsm ? hsmClient(layout) : null);
  const token = hsm && { hsm, append: ledger.append, leads: cluster.leads };
  shutdown.add(await runKeys(layout, ledger, log, settings.statusKeyFile, hsm, token));
  return shutdown;
};
