/** Forwards HSM operations to other gateways, through the local `peer` process. */

import { existsSync } from 'node:fs';
import { NO_HSM_ANYWHERE } from '#node/pki/hsm/hsm-problem.ts';
import { type ForwardingPort, operationTimeoutMs } from '#node/pki/keys/forwarding-port.ts';
import { KeysError } from '#node/pki/keys/keys-error.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { createIpcClient } from '#node/platform/ipc/client.ts';
import { errorSubcode } from '#node/platform/ipc/error-subcode.ts';
import { withTimeout } from '#node/platform/runtime/timeout.ts';
import type { HsmKeysDeps } from './hsm-keys.ts';

const EXTRA_TIMEOUT_MS = 1000; // `peer` itself may be unavailable.

export function createForwardingClient(layout: Pick<Layout, 'clusterFile' | 'peerRequestSocket'>): {
  readonly forward: HsmKeysDeps['forward'];
  close(): void;
} {
  const ipc = createIpcClient<ForwardingPort>(layout.peerRequestSocket);
  return {
    async forward(gateways, operation) {
      if (!existsSync(layout.clusterFile))
        throw new KeysError('unavailable', NO_HSM_ANYWHERE, 'hsm-key-missing');
      const request = { gateways, operation };
      const timeoutMs = operationTimeoutMs(operation) + EXTRA_TIMEOUT_MS;
      try {
        const result = await withTimeout(ipc.call('forwardHsmOperation', request), timeoutMs);
        if (result === null) throw new Error('no other gateway completed the HSM operation in time');
        return result;
      } catch (error) {
        const { code, message } = error as Error & { readonly code?: string };
        if (code === 'malformed' || code === 'wrong-key-type') throw error;
        throw new KeysError('unavailable', message, errorSubcode(error));
      }
    },
    close: () => ipc.close(),
  };
}
