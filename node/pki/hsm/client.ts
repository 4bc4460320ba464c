/**
 * Clients for the sockets of the `hsm` process: HsmPort for `keys`, and HsmConsolePort for the status and the PIN.
 *
 * A call waits up to RESTART_WAIT_MS for a restarting process and then rejects with `unavailable`. Every call is safe
 * to repeat, since an existing key is not created again.
 */
import type { Layout } from '#node/platform/config/layout.ts';
import { retryingClient } from '#node/platform/ipc/retrying-client.ts';
import { type HsmConsolePort, HsmError, type HsmPort } from './port.ts';

/** Shorter than the timeout of the callers of `keys`, so that they see the real cause. */
const RESTART_WAIT_MS = 5_000;

const unavailable = (): HsmError => new HsmError('unavailable', 'the hsm process is not responding');
const noGateway = (): HsmError =>
  new HsmError(
    'unavailable',
    'the hsm process is not responding: check `sealgate status` and start the gateway',
  );

export function hsmClient(
  layout: Layout,
  restartWaitMs: number = RESTART_WAIT_MS,
): HsmPort & { close(): void } {
  const { call, close } = retryingClient<keyof HsmPort>(layout.hsmSocket, restartWaitMs, unavailable);
  return {
    status: (request) => call('status', request),
    wrappingKey: (request) => call('wrappingKey', request),
    isTrusted: (request) => call('isTrusted', request),
    ignoredGuard: (request) => call('ignoredGuard', request),
    makeSealingKey: (request) => call('makeSealingKey', request),
    sealingKeys: (request) => call('sealingKeys', request),
    seal: (request) => call('seal', request),
    open: (request) => call('open', request),
    wrapSealingKey: (request) => call('wrapSealingKey', request),
    takeSealingKey: (request) => call('takeSealingKey', request),
    removeSealingKey: (request) => call('removeSealingKey', request),
    generate: (request) => call('generate', request),
    findKey: (request) => call('findKey', request),
    sign: (request) => call('sign', request),
    unwrapRsa: (request) => call('unwrapRsa', request),
    deriveSharedSecret: (request) => call('deriveSharedSecret', request),
    remove: (request) => call('remove', request),
    close,
  };
}

export function hsmConsole(layout: Layout): HsmConsolePort & { close(): void } {
  const { call, close } = retryingClient<keyof HsmConsolePort>(layout.hsmConsoleSocket, 0, noGateway);
  return {
    status: (request) => call('status', request),
    state: (request) => call('state', request),
    unlock: (request) => call('unlock', request),
    wrappingKey: (request) => call('wrappingKey', request),
    trustedKeys: (request) => call('trustedKeys', request),
    check: (request) => call('check', request),
    close,
  };
}
