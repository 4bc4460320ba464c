/** The calls with which `protect` asks `web` who received mail, according to the traces of all gateways. */

import type { CorrespondentFacts } from '#domain/policy/questions.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { createIpcClient } from '#node/platform/ipc/client.ts';
import { withTimeout } from '#node/platform/runtime/timeout.ts';

export interface Deliveries {
  readonly deliveries: readonly { readonly recipient: string; readonly atMs: number }[];
  /** False if some traces could not be searched. */
  readonly isComplete: boolean;
}

export type FindDeliveries = (digest: string) => Promise<Deliveries>;

const UNAVAILABLE: Deliveries = { deliveries: [], isComplete: false };

export interface CorrespondentsRequest {
  /** The sender's. */
  readonly organisation: string;
  /** The internal author's address; null if the message has none. */
  readonly author: string | null;
  /** External addresses. */
  readonly recipients: readonly string[];
  /** The digest of the visible recipients. */
  readonly listDigest?: string | undefined;
}

export interface Correspondents {
  /** In the order of the request. */
  readonly recipients: readonly CorrespondentFacts[];
  /** The author has confirmed this list of visible recipients before. */
  readonly isListConfirmed: boolean;
}

/** Resolves to null while the index of correspondents is unavailable, and never rejects. */
export type FindCorrespondents = (request: CorrespondentsRequest) => Promise<Correspondents | null>;

const CORRESPONDENTS_TIMEOUT_MS = 5_000;

export interface DeliveriesPort {
  correspondents(request: CorrespondentsRequest): Correspondents | null;
  /** By one of a trace's `ciphertexts`. */
  find(request: { ciphertext: string }): Deliveries;
  findByBody(request: { bodyDigest: string }): Deliveries;
  /** Whether the organisation has sent a message to the address, or received one from it. */
  hasCorresponded(request: { organisation: string; address: string }): boolean;
}

interface DeliveriesClient {
  readonly find: FindDeliveries;
  readonly findByBody: FindDeliveries;
  readonly findCorrespondents: FindCorrespondents;
  /** False if the traces are unavailable. */
  hasCorrespondedWith(organisation: string, address: string): Promise<boolean>;
  close(): void;
}

/** Its calls never reject. */
export function createDeliveriesClient(layout: Layout): DeliveriesClient {
  const ipc = createIpcClient<DeliveriesPort>(layout.deliveriesSocket);
  return {
    find: (ciphertext) => ipc.call('find', { ciphertext }).catch(() => UNAVAILABLE),
    findByBody: (bodyDigest) => ipc.call('findByBody', { bodyDigest }).catch(() => UNAVAILABLE),
    findCorrespondents: (request) =>
      withTimeout(ipc.call('correspondents', request), CORRESPONDENTS_TIMEOUT_MS).catch(() => null),
    hasCorrespondedWith: (organisation, address) =>
      ipc.call('hasCorresponded', { organisation, address }).catch(() => false),
    close: () => ipc.close(),
  };
}
