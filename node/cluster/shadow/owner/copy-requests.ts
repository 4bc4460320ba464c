/**
 * Sends copies to a holder. Small copies that arrive while a request is in flight are batched into the next, because a
 * request costs both gateways more than a small message's data, and the holder syncs its directory once per batch. A
 * holder is a gateway that stores the second copy of a message accepted by another one, its owner.
 *
 * Batched or not, each copy gets the response that `PUT shadow/<spoolId>` would give (shadow-protocol.ts). A copy is
 * sent immediately if no request is in flight, and otherwise waits at most BATCH_DELAY_MS. A client error rejects every
 * copy in the batch.
 */
import type { Readable } from 'node:stream';
import type { PeerClient, PeerResponse } from '#node/cluster/peer/link/peer-client.ts';
import {
  COPIES_BYTES_MAX,
  COPIES_HEADER,
  COPIES_MAX,
  EPOCH_HEADER,
  OWNED_HEADER,
  SIZE_HEADER,
  STATUSES_HEADER,
} from '../protocol/shadow-protocol.ts';
import { BATCH_DELAY_MS, COPY_BYTES_PER_MS, HOLDER_TIMEOUT_MS } from '../protocol/timing.ts';

export interface CopyRequest {
  readonly node: string;
  readonly epoch: number;
  readonly spoolId: string;
  readonly sizeBytes: number;
  readonly body: Uint8Array | Readable;
  readonly timeoutMs: number;
  /** The message was accepted earlier, and no other gateway can have adopted it since it came here. */
  readonly isOwned?: boolean;
}

export type CopyResponse = Pick<PeerResponse, 'status' | 'body'>;

interface QueuedCopy {
  readonly copy: CopyRequest;
  readonly bytes: Uint8Array;
  resolve(response: CopyResponse | Promise<CopyResponse>): void;
}

/** The queue for one holder and epoch. */
interface HolderQueue {
  waiting: QueuedCopy[];
  waitingBytes: number;
  inFlight: number;
  /** Null unless a flush is scheduled. */
  cancelFlush: (() => void) | null;
}

const NO_BATCHING_MS = 60_000; // How long to send copies singly to a holder whose version does not support batches.

export class CopySender {
  readonly #client: Pick<PeerClient, 'request'>;
  readonly #queues = new Map<string, HolderQueue>();
  readonly #noBatchingUntilMs = new Map<string, number>();

  constructor(client: Pick<PeerClient, 'request'>) {
    this.#client = client;
  }

  send(copy: CopyRequest): Promise<CopyResponse> {
    const { node, epoch, body: bytes, sizeBytes, timeoutMs } = copy;
    const cannotBatch = performance.now() < (this.#noBatchingUntilMs.get(node) ?? 0);
    const isSmall =
      bytes instanceof Uint8Array && bytes.length === sizeBytes && sizeBytes <= COPIES_BYTES_MAX;
    if (!isSmall || cannotBatch || copy.isOwned || timeoutMs < HOLDER_TIMEOUT_MS)
      return this.#sendSingle(copy);
    const key = `${node} ${epoch}`;
    const queue = this.#queues.get(key) ?? { waiting: [], waitingBytes: 0, inFlight: 0, cancelFlush: null };
    this.#queues.set(key, queue);
    const isFull = queue.waiting.length === COPIES_MAX || queue.waitingBytes + sizeBytes > COPIES_BYTES_MAX;
    if (isFull) this.#flush(key, queue);
    return new Promise((resolve) => {
      queue.waiting.push({ copy, bytes, resolve });
      queue.waitingBytes += sizeBytes;
      queue.cancelFlush ??= this.#scheduleFlush(key, queue);
    });
  }

  /** Returns a function that cancels the flush. */
  #scheduleFlush(key: string, queue: HolderQueue): () => void {
    const flush = (): void => this.#flush(key, queue);
    if (queue.inFlight > 0) {
      const timer = setTimeout(flush, BATCH_DELAY_MS);
      return () => clearTimeout(timer);
    }
    const immediate = setImmediate(flush); // Also collects the copies added during this turn of the event loop.
    return () => clearImmediate(immediate);
  }

  /** Sends the waiting copies and empties the queue. */
  #flush(key: string, queue: HolderQueue): void {
    const batch = queue.waiting;
    queue.cancelFlush?.();
    queue.waiting = [];
    queue.waitingBytes = 0;
    queue.cancelFlush = null;
    queue.inFlight += 1;
    const responses =
      batch.length === 1
        ? this.#sendSingle(batch[0]!.copy).then((response) => [response])
        : this.#sendBatch(batch);
    for (const [i, { resolve }] of batch.entries()) resolve(responses.then((results) => results[i]!));
    const onSettled = (): void => {
      queue.inFlight -= 1;
      if (queue.waiting.length > 0) this.#flush(key, queue);
      else if (queue.inFlight === 0) this.#queues.delete(key);
    };
    responses.then(onSettled, onSettled);
  }

  #sendSingle(copy: CopyRequest): Promise<CopyResponse> {
    const { node, epoch, spoolId, sizeBytes, body, timeoutMs, isOwned } = copy;
    const headers = {
      [EPOCH_HEADER]: String(epoch),
      [SIZE_HEADER]: String(sizeBytes),
      ...(isOwned && { [OWNED_HEADER]: '1' }),
    };
    return this.#client.request(node, {
      method: 'PUT',
      path: `/shadow/${spoolId}`,
      headers,
      body,
      timeoutMs,
    });
  }

  /** Returns the responses in the order of the batch. */
  async #sendBatch(batch: readonly QueuedCopy[]): Promise<(CopyResponse | Promise<CopyResponse>)[]> {
    const { node, epoch } = batch[0]!.copy;
    const body = Buffer.concat(batch.map(({ bytes }) => bytes));
    const copies = batch.map(({ copy, bytes }) => `${copy.spoolId} ${bytes.length}`).join(',');
    const response = await this.#client.request(node, {
      method: 'POST',
      path: '/shadow/copies',
      headers: { [EPOCH_HEADER]: String(epoch), [COPIES_HEADER]: copies },
      body,
      timeoutMs: HOLDER_TIMEOUT_MS + Math.ceil(body.length / COPY_BYTES_PER_MS),
    });
    if (response.status === 404) {
      this.#noBatchingUntilMs.set(node, performance.now() + NO_BATCHING_MS);
      return batch.map(({ copy }) => this.#sendSingle(copy));
    }
    if (response.status !== 204) return batch.map(() => response);
    const statuses = (response.headers[STATUSES_HEADER] ?? '').split(',').map(Number);
    // 500 is an internal error on the holder, which may or may not have stored the copy.
    return batch.map((_, i) => ({ status: statuses[i] || 500, body: response.body }));
  }
}
