/**
 * Spreads RSA decryption over several cores. Node.js can sign in libuv's thread pool, but decrypts raw RSA only in the
 * calling thread, which would limit incoming mail to the rate of one core.
 *
 * Threads start on demand and end when idle, which also releases the keys that they were given.
 */
import type { KeyObject } from 'node:crypto';
import { availableParallelism } from 'node:os';
import { Worker } from 'node:worker_threads';
import { rawDecrypt } from '#node/formats/crypto/rsa-unwrap.ts';

const CORES_MIN = 4; // With fewer, the cores are the limit and a thread would only add cost.
const THREADS_MAX = 8;
const IDLE_MS = 60_000;

export interface RsaRequest {
  readonly key: KeyObject;
  readonly ciphertext: Uint8Array;
}

/** The decrypted block, or null if the ciphertext is invalid. */
export type RsaResponse = Uint8Array | null;

interface Thread {
  readonly worker: Worker;
  /** In the order in which the thread responds. */
  readonly pending: (RsaRequest & { resolve(block: Buffer | null): void })[];
  readonly idle: NodeJS.Timeout;
}

/** Returns an asynchronous `rawDecrypt`. */
export function createRsaDecrypter(
  cores: number,
  entry: URL = new URL('./rsa-worker.ts', import.meta.url),
): (key: KeyObject, ciphertext: Uint8Array) => Promise<Buffer | null> {
  const pool = new RsaThreadPool(cores, entry);
  return (key, ciphertext) => pool.decrypt(key, ciphertext);
}

class RsaThreadPool {
  readonly #entry: URL;
  readonly #threads = new Set<Thread>();
  #threadsMax: number;

  constructor(cores: number, entry: URL) {
    this.#entry = entry;
    this.#threadsMax = cores < CORES_MIN ? 0 : Math.min(THREADS_MAX, Math.floor(cores / 2));
  }

  async decrypt(key: KeyObject, ciphertext: Uint8Array): Promise<Buffer | null> {
    if (this.#threadsMax === 0) return rawDecrypt(key, ciphertext);
    const thread = this.#selectThread();
    return new Promise((resolve) => {
      // A copy, because posting a view would copy its whole buffer.
      const request: RsaRequest = { key, ciphertext: new Uint8Array(ciphertext) };
      thread.worker.postMessage(request);
      thread.worker.ref();
      thread.pending.push({ ...request, resolve });
    });
  }

  /** An idle thread, else a new one, else the least busy one. */
  #selectThread(): Thread {
    const [leastBusy] = [...this.#threads].sort((a, b) => a.pending.length - b.pending.length);
    const isFull = this.#threads.size >= this.#threadsMax;
    return leastBusy && (leastBusy.pending.length === 0 || isFull) ? leastBusy : this.#startThread();
  }

  #startThread(): Thread {
    const worker = new Worker(this.#entry);
    const pending: Thread['pending'] = [];
    const endIfIdle = (): void => {
      if (pending.length > 0) return;
      this.#threads.delete(thread);
      void worker.terminate();
    };
    const thread: Thread = { worker, pending, idle: setTimeout(endIfIdle, IDLE_MS).unref() };
    this.#threads.add(thread);
    worker.on('message', (block: RsaResponse) => {
      pending.shift()?.resolve(block && Buffer.from(block.buffer, block.byteOffset, block.length));
      if (pending.length > 0) return;
      worker.unref();
      thread.idle.refresh();
    });
    // For example, an upgrade has removed its code. Until the restart, this process decrypts by itself.
    worker.on('error', () => {
      this.#threadsMax = 0;
    });
    worker.on('exit', () => {
      this.#threads.delete(thread);
      for (const { key, ciphertext, resolve } of pending.splice(0)) resolve(rawDecrypt(key, ciphertext));
    });
    return thread;
  }
}

export const decryptRsa = createRsaDecrypter(availableParallelism());
