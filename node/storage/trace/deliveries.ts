/** The call with which `protect` asks `web` who received some encrypted data, according to the traces of all gateways. */

import type { Layout } from '#node/platform/config/layout.ts';
import { createIpcClient } from '#node/platform/ipc/client.ts';

export interface Deliveries {
  readonly deliveries: readonly { readonly recipient: string; readonly atMs: number }[];
  /** False if some traces could not be searched. */
  readonly isComplete: boolean;
}

/** `ciphertext` is a digest from a trace's `ciphertexts`. */
export type FindDeliveries = (ciphertext: string) => Promise<Deliveries>;

export interface DeliveriesPort {
  find(request: { ciphertext: string }): Deliveries;
}

/** `find` never rejects. */
export function createDeliveriesClient(layout: Layout): { readonly find: FindDeliveries; close(): void } {
  const ipc = createIpcClient<DeliveriesPort>(layout.deliveriesSocket);
  return {
    find: (ciphertext) =>
      ipc.call('find', { ciphertext }).catch(() => ({ deliveries: [], isComplete: false })),
    close: () => ipc.close(),
  };
}
