/**
 * The confined processes that read documents for `protect` or `web`. They start on demand and end when idle. They belong
 * to the main thread, because a worker thread may be busy or terminated when a limit has to be enforced.
 */

import { availableParallelism } from 'node:os';
import { fileURLToPath } from 'node:url';
import { detectConfinement } from '#node/platform/runtime/confinement.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { type ChildOptions, DocumentChild } from './document-child.ts';
import { PROCESS_MEMORY_MB } from './limits.ts';
import type { OcrState } from './ocr-state.ts';
import { withPictureReading } from './picture-readings.ts';
import {
  type DocumentPort,
  type DocumentRequest,
  type DocumentResponse,
  READER_NOT_STARTED,
  readerStarved,
  readerUnavailable,
} from './port.ts';
import { Tesseract } from './tesseract.ts';

const PROGRAM = fileURLToPath(new URL('./document-worker.ts', import.meta.url));
/** Two, so that one slow document does not hold up all others. */
const PROCESSES_MAX = 2;
/** With so few cores, a second process adds no speed, but has to compile the same code. It is only used beside a slow document. */
const FEW_CORES_MAX = 2;
const SLOW_DOCUMENT_MS = 2000;
const IDLE_TIMEOUT_MS = 60_000;
const BUSY_MESSAGE = 'the document reader is busy with other messages';

export interface DocumentProcesses {
  readonly read: DocumentPort;
  getOcrState(): Promise<OcrState>;
  stop(): Promise<void>;
}

interface Options extends Partial<Pick<ChildOptions, 'program' | 'memoryMb'>> {
  readonly log?: Log;
  readonly idleMs?: number;
  readonly cores?: number;
  /** The setting `protect.ocr`. Off by default. */
  readonly ocr?: string | false;
}

export function createDocumentProcesses(options: Options = {}): DocumentProcesses {
  const { memoryMb = PROCESS_MEMORY_MB, log } = options;
  const pool = new ReaderPool({ ...options, memoryMb });
  const tesseract = new Tesseract({ program: options.ocr ?? false, memoryMb, log });
  return {
    read: withPictureReading((request) => pool.read(request), tesseract),
    getOcrState: () => tesseract.getState(),
    async stop() {
      await Promise.all([pool.stop(), tesseract.stop()]);
    },
  };
}

/** Runs at most PROCESSES_MAX requests at a time, each in an idle process or a new one. */
class ReaderPool {
  readonly #program: string;
  readonly #memoryMb: number;
  readonly #idleMs: number;
  readonly #hasFewCores: boolean;
  readonly #log: Log | undefined;
  readonly #running = new Set<DocumentChild>();
  readonly #idle = new Map<DocumentChild, NodeJS.Timeout>();
  readonly #waiting = new Set<() => void>();
  #busyCount = 0;
  #slowCount = 0;
  #isStopped = false;
  #prefix: readonly string[] | undefined;

  constructor({
    program = PROGRAM,
    memoryMb,
    idleMs = IDLE_TIMEOUT_MS,
    cores = availableParallelism(),
    log,
  }: Options & { readonly memoryMb: number }) {
    this.#program = program;
    this.#memoryMb = memoryMb;
    this.#idleMs = idleMs;
    this.#hasFewCores = cores <= FEW_CORES_MAX;
    this.#log = log;
  }

  async read(request: DocumentRequest): Promise<DocumentResponse> {
    // Its text would be empty, and pass for clean.
    if ((request.bytes.buffer as ArrayBuffer).detached)
      throw new Error('the document was freed before it was read');
    if (request.isOptional && this.#busyCount > 0) throw readerUnavailable(BUSY_MESSAGE);
    const deadlineMs = performance.now() + request.waitMs;
    if (this.#hasFreeSlot()) this.#busyCount += 1;
    else await this.#waitForSlot(request.waitMs);
    try {
      if (this.#isStopped) throw readerUnavailable('the document reader was stopped');
      return await this.#readWith(this.#takeIdle(), request, deadlineMs);
    } finally {
      this.#busyCount -= 1;
      this.#admitWaiting();
    }
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await Promise.all([...this.#running].map((child) => this.#retire(child)));
  }

  #hasFreeSlot(): boolean {
    const isHeldUp = this.#slowCount === this.#busyCount;
    return this.#busyCount < PROCESSES_MAX && (isHeldUp || !this.#hasFewCores);
  }

  #admitWaiting(): void {
    for (const acquire of this.#waiting) {
      if (!this.#hasFreeSlot()) return;
      acquire();
    }
  }

  /** Lets another request pass if this one turns out to be slow. */
  async #watchSpeed<T>(reading: Promise<T>): Promise<T> {
    let isSlow = false;
    const timer = setTimeout(() => {
      isSlow = true;
      this.#slowCount += 1;
      this.#admitWaiting();
    }, SLOW_DOCUMENT_MS);
    try {
      return await reading;
    } finally {
      clearTimeout(timer);
      if (isSlow) this.#slowCount -= 1;
    }
  }

  async #start(): Promise<DocumentChild> {
    if (!this.#prefix) {
      const { network, user, ...confinement } = detectConfinement({
        readableScript: this.#program,
        killWithParent: true,
      });
      this.#prefix = confinement.prefix;
      this.#log?.info(
        { ownNetworkNamespace: network === 'none', otherUser: user !== null },
        'starting the document reader',
      );
    }
    const child = await DocumentChild.start({
      program: this.#program,
      prefix: this.#prefix,
      memoryMb: this.#memoryMb,
    }).catch((error: Error) => {
      this.#prefix = undefined;
      throw readerUnavailable(`${READER_NOT_STARTED}: ${error.message}`);
    });
    this.#running.add(child);
    if (this.#isStopped) await this.#retire(child);
    return child;
  }

  async #retire(child: DocumentChild): Promise<void> {
    clearTimeout(this.#idle.get(child));
    this.#idle.delete(child);
    await child.stop();
    this.#running.delete(child);
  }

  /** The most recently used, so that a second process ends when one is enough. */
  #takeIdle(): DocumentChild | undefined {
    const child = [...this.#idle.keys()].at(-1);
    if (!child) return undefined;
    clearTimeout(this.#idle.get(child));
    this.#idle.delete(child);
    return child;
  }

  async #readWith(
    reused: DocumentChild | undefined,
    request: DocumentRequest,
    deadlineMs: number,
  ): Promise<DocumentResponse> {
    const child = reused ?? (await this.#start());
    const waitMs = Math.max(0, deadlineMs - performance.now());
    const { result, cpuTimeMs } = await this.#watchSpeed(child.read({ ...request, waitMs }));
    if (child.isReusable())
      this.#idle.set(
        child,
        setTimeout(() => void this.#retire(child), this.#idleMs),
      );
    else await this.#retire(child);
    if (typeof result !== 'string') return { ...result, cpuTimeMs };
    // An earlier document may have caused the failure, so retry in a new process.
    if (reused && result !== 'time' && result !== 'starved' && !this.#isStopped)
      return this.#readWith(undefined, request, deadlineMs);
    if (result === 'starved' || result === 'killed') throw readerStarved();
    if (result === 'stopped') throw readerUnavailable('the document reader was stopped');
    this.#log?.warn({ cause: result }, 'the document reader ended while it read a file');
    return {
      unreadable: [result === 'crash' ? 'damaged' : 'too-large'],
      remainingLimits: request.limits,
      cpuTimeMs,
    };
  }

  #waitForSlot(waitMs: number): Promise<void> {
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => {
        if (this.#busyCount < PROCESSES_MAX) return acquire(); // A second process is better than a deferral.
        this.#waiting.delete(acquire);
        reject(readerUnavailable(BUSY_MESSAGE));
      }, waitMs);
      const acquire = (): void => {
        clearTimeout(timer);
        this.#waiting.delete(acquire);
        this.#busyCount += 1;
        resolve();
      };
      this.#waiting.add(acquire);
    });
  }
}
