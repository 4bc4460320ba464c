/**
 * Clients for the sockets of the `hsm` process: HsmPort for `keys`, and HsmConsolePort for the status and the PIN.
 *
 * A call waits up to RESTART_WAIT_MS for a restarting process and then rejects with `unavailable`. Every call is safe
 * to repeat, since an existing key is not created again.
 */

import type { Layout } from '#node/platform/config/layout.ts';
import { portClient } from '#node/platform/ipc/port.ts';
import { createRetryingClient } from '#node/platform/ipc/retrying-client.ts';
import { type HsmConsolePort, HsmError, type HsmPort } from './port.ts';
import { CONSOLE_REQUESTS, REQUESTS } from './requests.ts';

/** Shorter than the timeout of the callers of `keys`, so that they see the real cause. */
const RESTART_WAIT_MS = 5_000;

const unavailable = (): HsmError => new HsmError('unavailable', 'the hsm process is not responding');
const gatewayNotRunning = (): HsmError =>
  new HsmError(
    'unavailable',
    'the hsm process is not responding: check `sealgate status` and start the gateway',
  );

export function createHsmClient(
  layout: Layout,
  restartWaitMs = RESTART_WAIT_MS,
): HsmPort & { close(): void } {
  const { call, close } = createRetryingClient<HsmPort>(layout.hsmSocket, restartWaitMs, unavailable);
  return { ...portClient<HsmPort>(REQUESTS, call), close };
}

export function createHsmConsoleClient(layout: Layout): HsmConsolePort & { close(): void } {
  const { call, close } = createRetryingClient<HsmConsolePort>(layout.hsmConsoleSocket, 0, gatewayNotRunning);
  return { ...portClient<HsmConsolePort>(CONSOLE_REQUESTS, call), close };
}
