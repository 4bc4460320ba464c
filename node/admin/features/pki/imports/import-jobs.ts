/** Holds the bulk import jobs and their uploads in memory, and the digests of uploads that are frozen for approval. */

import { hash } from 'node:crypto';
import { DAY_MS, MINUTE_MS } from '#domain/kernel/time-units.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { ImportProgress } from './run-import.ts';

const UPLOAD_BYTES_MAX = 64 * 1024 * 1024; // Enough for 15,000 PKCS#12 files.
const JOBS_MAX = 4; // Keeps the latest reports. One job runs at a time and the others wait.
const IDLE_MS = 10 * MINUTE_MS; // An upload idle for this long is abandoned and must not leave private keys in memory.
/**
 * A frozen upload outlives its job, or another file could take its ID between the approval and the start of the import.
 * No request lasts this long.
 */
const FROZEN_RETENTION_MS = DAY_MS;

export interface Chunk {
  /** The job's ID. */
  readonly id: string;
  readonly offset: number;
  readonly bytes: Uint8Array;
}

export interface FrozenFile {
  readonly bytes: number;
  readonly sha256: string;
}

export interface Job {
  state: 'receiving' | 'running' | 'done';
  readonly owner: string;
  doneAtMs?: number;
  chunks: Uint8Array[];
  receivedBytes: number;
  readonly progress: ImportProgress;
  /** Discards a stalled upload. */
  idleTimer?: NodeJS.Timeout;
}

export class ImportJobs {
  readonly #deps: ServiceDeps;
  readonly #jobs = new Map<string, Job>();
  readonly #frozenUploads = new Map<string, { readonly file: FrozenFile; readonly frozenAtMs: number }>();

  constructor(deps: ServiceDeps) {
    this.#deps = deps;
  }

  /** First drops the jobs that finished before an erasure, since their reports may name the erased user. */
  find(id: string): Job | undefined {
    const erasures = this.#deps.models.erasures.all();
    for (const [key, { doneAtMs = Infinity }] of this.#jobs)
      if (erasures.some(({ atMs }) => atMs > doneAtMs)) this.#jobs.delete(key);
    return this.#jobs.get(id);
  }

  require(id: string): Job {
    const job = this.find(id);
    if (job) return job;
    throw new AdminRefusal('unknown', 'imports.inactive');
  }

  /** Returns the number of bytes received so far. */
  receive({ id, offset, bytes }: Chunk, owner: string): number {
    if (this.#frozenUploads.has(id)) throw new AdminRefusal('conflict', 'imports.uploadComplete');
    if (offset === 0 && !this.#jobs.has(id)) {
      this.#evictJobs();
      this.#jobs.set(id, {
        state: 'receiving',
        owner,
        chunks: [],
        receivedBytes: 0,
        progress: new ImportProgress(),
      });
    }
    const job = this.require(id);
    if (job.state !== 'receiving' || job.owner !== owner)
      throw new AdminRefusal('conflict', 'imports.alreadyStarted');
    if (offset !== job.receivedBytes) return job.receivedBytes; // A duplicate or out-of-order chunk.
    if (offset + bytes.length > UPLOAD_BYTES_MAX) {
      this.#jobs.delete(id);
      throw new AdminRefusal('malformed', 'imports.fileTooLarge');
    }
    job.chunks.push(bytes);
    clearTimeout(job.idleTimer);
    job.idleTimer = setTimeout(() => this.#jobs.delete(id), IDLE_MS).unref();
    job.receivedBytes += bytes.length;
    return job.receivedBytes;
  }

  freeze(id: string, owner: string): FrozenFile {
    const job = this.require(id);
    if (job.owner !== owner) throw new AdminRefusal('conflict', 'imports.otherOperator');
    const file = this.#frozenUploads.get(id)?.file ?? {
      bytes: job.receivedBytes,
      sha256: hash('sha256', Buffer.concat(job.chunks)),
    };
    this.#frozenUploads.set(id, { file, frozenAtMs: this.#deps.nowMs() });
    this.#expireFrozenUploads();
    return file;
  }

  /** Evicts the oldest job that is not running. Throws if all are running. */
  #evictJobs(): void {
    for (const [id, { state }] of this.#jobs) {
      if (this.#jobs.size < JOBS_MAX) return;
      if (state !== 'running') this.#jobs.delete(id);
    }
    if (this.#jobs.size >= JOBS_MAX) throw new AdminRefusal('conflict', 'imports.othersRunning');
  }

  #expireFrozenUploads(): void {
    for (const [id, { frozenAtMs }] of this.#frozenUploads) {
      if (!this.#jobs.has(id) && this.#deps.nowMs() - frozenAtMs > FROZEN_RETENTION_MS)
        this.#frozenUploads.delete(id);
    }
  }
}
