/**
 * The KeysPort client for this gateway's other processes, over the socket of the `keys` process.
 *
 * A call interrupted by a restart of that process is retried for up to RESTART_WAIT_MS, and then rejects with
 * `unavailable`. Retrying is harmless, because a key that is generated but never recorded is discarded.
 */

import type { Layout } from '#node/platform/config/layout.ts';
import { type Client, type Methods, portClient } from '#node/platform/ipc/port.ts';
import { createRetryingClient } from '#node/platform/ipc/retrying-client.ts';
import { KeysError } from './keys-error.ts';
import { KEYS_METHODS, type KeysPort } from './port.ts';
import {
  PDF_KEYS_METHODS,
  type PdfKeysPort,
  WEB_KEYS_METHODS,
  type WebKeysPort,
} from './restricted-ports.ts';

const RESTART_WAIT_MS = 15_000; // Covers the supervisor's first back-offs and the process's start-up.

export interface KeysClient extends KeysPort {
  close(): void;
}

function connect<Port>(
  socketPath: string,
  methods: Methods<Port>,
  restartWaitMs: number = RESTART_WAIT_MS,
): Client<Port> & { close(): void } {
  const { call, close } = createRetryingClient<Port>(
    socketPath,
    restartWaitMs,
    (problem) => new KeysError('unavailable', problem),
  );
  return { ...portClient<Port>(methods, call), close };
}

export function createKeysClient(layout: Layout, restartWaitMs?: number): KeysClient {
  return connect<KeysPort>(layout.keysSocket, KEYS_METHODS, restartWaitMs);
}

/** Only processes that can read the socket's token can connect. */
export function createWebKeysClient(
  layout: Pick<Layout, 'keysDecisionsSocket'>,
): WebKeysPort & { close(): void } {
  return connect<WebKeysPort>(layout.keysDecisionsSocket, WEB_KEYS_METHODS);
}

/** Only processes that can read the socket's token can connect. */
export function createPdfKeysClient(layout: Layout): PdfKeysPort & { close(): void } {
  return connect<PdfKeysPort>(layout.keysPdfSocket, PDF_KEYS_METHODS);
}
