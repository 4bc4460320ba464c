/**
 * Decrypts archived messages for `web` (port/archive-calls.ts). That happens in a worker of its own, so a message that crashes
 * it does not affect mail in transit.
 */

import type { ArchiveJob, ArchiveResult } from '#node/mail/pipeline/contracts/archive-job.ts';
import {
  type ArchiveClient,
  CHUNK_BYTES,
  type DecryptRequest,
  type DecryptResponse,
} from '#node/mail/protect/port/archive-calls.ts';
import type { WorkerPool } from '#node/mail/workers/worker-pool.ts';
import type { ErrorSubcode } from '#node/platform/ipc/error-subcode.ts';

/** After this, the worker ends and the last message is dropped from memory. */
const IDLE_TIMEOUT_MS = 60_000;

const unavailableError = (message: string, subcode?: ErrorSubcode): Error =>
  Object.assign(new Error(message), { code: 'unavailable', subcode });

type ArchivePool = WorkerPool<ArchiveJob, ArchiveResult>;

export class ArchiveDecryptor {
  readonly #createPool: () => ArchivePool;
  readonly #idleTimer: NodeJS.Timeout;
  #pool: ArchivePool | null = null;
  /** What has arrived of the next message. */
  #chunks: Uint8Array[] = [];
  /** The last result, which the caller fetches in chunks. */
  #decrypted: Uint8Array | null = null;

  readonly calls: ArchiveClient = {
    putArchived: async ({ at: offset, chunk }) => {
      this.#idleTimer.refresh();
      this.#chunks = [...(offset === 0 ? [] : this.#chunks), Buffer.from(chunk)];
      return null;
    },
    decryptArchived: (request) => this.#decrypt(request),
    getDecrypted: async ({ at: offset }) => {
      if (this.#decrypted === null) throw unavailableError('the decrypted message is gone');
      return this.#decrypted.subarray(offset, offset + CHUNK_BYTES);
    },
  };

  constructor(createPool: () => ArchivePool) {
    this.#createPool = createPool;
    this.#idleTimer = setTimeout(() => {
      if (this.#pool?.runningJobs) this.#idleTimer.refresh();
      else void this.stop();
    }, IDLE_TIMEOUT_MS).unref();
  }

  /** Ends the worker and drops the message. The next message starts a new worker. */
  async stop(): Promise<void> {
    const stopping = this.#pool?.stop();
    this.#pool = null;
    this.#chunks = [];
    this.#decrypted = null;
    await stopping;
  }

  async #decrypt({ sizeBytes, ...job }: DecryptRequest): Promise<DecryptResponse> {
    const archived = Buffer.concat(this.#chunks.splice(0));
    this.#decrypted = null;
    if (archived.length !== sizeBytes) throw unavailableError('a piece of the message is missing');
    this.#pool ??= this.#createPool();
    const result = await this.#pool.run({ ...job, archived }, 'shared');
    this.#idleTimer.refresh();
    if (result.kind === 'deferred' && !result.isUncertain)
      throw unavailableError(result.reason, result.subcode);
    if (result.kind !== 'done')
      return { facts: { outcome: 'failed', notes: [result.reason] }, sizeBytes: null };
    this.#decrypted = result.report.decrypted;
    return { facts: result.report.facts, sizeBytes: this.#decrypted?.length ?? null };
  }
}
