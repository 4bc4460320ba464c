/**
 * The confined processes that read documents for `protect` or `web`. They start on demand and end when idle. They belong
 * to the main thread, because a worker thread may be busy or terminated when a limit has to be enforced.
 */

import { fileURLToPath } from 'node:url';
import { detectConfinement } from '#node/platform/runtime/confinement.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { type ChildOptions, type DocumentChild, startChild } from './document-child.ts';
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
import { createTesseract } from './tesseract.ts';

const PROGRAM = fileURLToPath(new URL('./document-worker.ts', import.meta.url));
/** Two, so that one slow document does not hold up all others. */
const PROCESSES_MAX = 2;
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
  /** The setting `protect.ocr`. Off by default. */
  readonly ocr?: string | false;
}

export function createDocumentProcesses(options: Options = {}): DocumentProcesses {
  const { program = PROGRAM, memoryMb = PROCESS_MEMORY_MB, idleMs = IDLE_TIMEOUT_MS, log } = options;
  const running = new Set<DocumentChild>();
  const idle = new Map<DocumentChild, NodeJS.Timeout>();
  const waiting = new Set<() => void>();
  let busyCount = 0;
  let isStopped = false;
  let prefix: readonly string[] | undefined;

  async function start(): Promise<DocumentChild> {
    if (!prefix) {
      const { network, user, ...confinement } = detectConfinement({
        readableScript: program,
        killWithParent: true,
      });
      prefix = confinement.prefix;
      log?.info(
        { ownNetworkNamespace: network === 'none', otherUser: user !== null },
        'starting the document reader',
      );
    }
    const child = await startChild({ program, prefix, memoryMb }).catch((error: Error) => {
      prefix = undefined;
      throw readerUnavailable(`${READER_NOT_STARTED}: ${error.message}`);
    });
    running.add(child);
    if (isStopped) await retire(child);
    return child;
  }

  async function retire(child: DocumentChild): Promise<void> {
    clearTimeout(idle.get(child));
    idle.delete(child);
    await child.stop();
    running.delete(child);
  }

  /** The most recently used, so that a second process ends when one is enough. */
  function takeIdle(): DocumentChild | undefined {
    const child = [...idle.keys()].at(-1);
    if (!child) return undefined;
    clearTimeout(idle.get(child));
    idle.delete(child);
    return child;
  }

  async function readWith(
    reused: DocumentChild | undefined,
    request: DocumentRequest,
    deadlineMs: number,
  ): Promise<DocumentResponse> {
    const child = reused ?? (await start());
    const waitMs = Math.max(0, deadlineMs - performance.now());
    const { result, cpuTimeMs } = await child.read({ ...request, waitMs });
    if (child.isReusable())
      idle.set(
        child,
        setTimeout(() => void retire(child), idleMs),
      );
    else await retire(child);
    if (typeof result !== 'string') return { ...result, cpuTimeMs };
    // An earlier document may have caused the failure, so retry in a new process.
    if (reused && result !== 'time' && result !== 'starved' && !isStopped)
      return readWith(undefined, request, deadlineMs);
    if (result === 'starved' || result === 'killed') throw readerStarved();
    if (result === 'stopped') throw readerUnavailable('the document reader was stopped');
    log?.warn({ cause: result }, 'the document reader ended while it read a file');
    return {
      unreadable: [result === 'crash' ? 'damaged' : 'too-large'],
      remainingLimits: request.limits,
      cpuTimeMs,
    };
  }

  function waitForSlot(waitMs: number): Promise<void> {
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => {
        waiting.delete(acquire);
        reject(readerUnavailable(BUSY_MESSAGE));
      }, waitMs);
      function acquire(): void {
        clearTimeout(timer);
        waiting.delete(acquire);
        resolve();
      }
      waiting.add(acquire);
    });
  }

  async function readConfined(request: DocumentRequest): Promise<DocumentResponse> {
    if (request.isOptional && busyCount > 0) throw readerUnavailable(BUSY_MESSAGE);
    const deadlineMs = performance.now() + request.waitMs;
    if (busyCount < PROCESSES_MAX) busyCount += 1;
    else await waitForSlot(request.waitMs);
    try {
      if (isStopped) throw readerUnavailable('the document reader was stopped');
      return await readWith(takeIdle(), request, deadlineMs);
    } finally {
      const [next] = waiting;
      if (next) next();
      else busyCount -= 1;
    }
  }

  const tesseract = createTesseract({ program: options.ocr ?? false, memoryMb, log });
  return {
    read: withPictureReading(readConfined, tesseract),
    getOcrState: tesseract.getState,
    async stop() {
      isStopped = true;
      await Promise.all([...[...running].map(retire), tesseract.stop()]);
    },
  };
}
