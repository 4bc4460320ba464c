/** The calls with which `protect` asks `web` who received mail, according to the traces of all gateways. */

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
  /** Whether the organisation has sent a message to the address, or received one from it. */
  hasCorresponded(request: { organisation: string; address: string }): boolean;
}

interface DeliveriesClient {
  readonly find: FindDeliveries;
  /** False if the traces are unavailable. */
  hasCorrespondedWith(organisation: string, address: string): Promise<boolean>;
  close(): void;
}

/** Its calls never reject. */
export function createDeliveriesClient(layout: Layout): DeliveriesClient {
  const ipc = createIpcClient<DeliveriesPort>(layout.deliveriesSocket);
  return {
    find: (ciphertext) =>
      ipc.call('find', { ciphertext }).catch(() => ({ deliveries: [], isComplete: false })),
    hasCorrespondedWith: (organisation, address) =>
      ipc.call('hasCorresponded', { organisation, address }).catch(() => false),
    close: () => ipc.close(),
  };
}
