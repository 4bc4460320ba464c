/** Operations with keys in hardware security modules that this gateway does not reach, by way of its `peer` process. */
import { existsSync } from 'node:fs';
import { KeysError } from '#node/pki/keys/keys-error.ts';
import { type AskGateways, answerMs, type ResidentAnswer } from '#node/pki/keys/resident-port.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { ipcClient } from '#node/platform/ipc/client.ts';
import { tokenFileOf } from '#node/platform/ipc/server.ts';
import type { ResidentParts } from './resident-keys.ts';

const MORE_MS = 1000; // `peer` itself may be away.

export function askGateways(layout: Pick<Layout, 'clusterFile' | 'othersSocket'>): {
  readonly ask: ResidentParts['ask'];
  close(): void;
} {
  const ipc = ipcClient(layout.othersSocket, tokenFileOf(layout.othersSocket));
  return {
    async ask(gateways, operation) {
      if (!existsSync(layout.clusterFile))
        throw new KeysError('unavailable', 'no HSM is set up on this gateway, and there is no other gateway');
      const { promise: late, reject } = Promise.withResolvers<never>();
      const message = 'no other gateway did it in time with its HSM';
      const timer = setTimeout(
        () => reject(new KeysError('unavailable', message)),
        answerMs(operation) + MORE_MS,
      );
      const asked = { gateways, operation } satisfies AskGateways;
      try {
        return await Promise.race([ipc.call<ResidentAnswer>('residentKey', asked), late]);
      } catch (error) {
        const { code, message } = error as Error & { readonly code?: string };
        if (code === 'malformed' || code === 'wrong-key-type') throw error;
        throw new KeysError('unavailable', message);
      } finally {
        clearTimeout(timer);
      }
    },
    close: () => ipc.close(),
  };
}
