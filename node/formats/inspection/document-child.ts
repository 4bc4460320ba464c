/** Starts one confined process, and enforces its limits from outside. Nothing that it returns is trusted. */

import { type ChildProcess, spawn } from 'node:child_process';
import type { Socket } from 'node:net';
import { sandboxNodeFlags } from '#node/platform/config/permission-arguments.ts';
import { createFrameReader, encodeFrame } from '#node/platform/ipc/frame.ts';
import { backgroundThreadsOption } from '#node/platform/runtime/background-threads.ts';
import { freeBuffer } from '#node/platform/runtime/free-buffer.ts';
import { FILE_BYTES_MAX } from './limits.ts';
import type { DocumentRequest, DocumentResult } from './port.ts';
import { preferForOomKill, readResidentMb, startCpuClock } from './process-usage.ts';
import { validateResult } from './validate-result.ts';

const STARTUP_TIMEOUT_MS = 30_000;
const POLL_INTERVAL_MS = 50;
const RESULT_BYTES_MAX = FILE_BYTES_MAX + 1024 * 1024;

export interface ChildOptions {
  readonly program: string;
  /** The command that wraps Node.js. */
  readonly prefix: readonly string[];
  readonly memoryMb: number;
}

/**
 * Why a process ended. Only the first three are the document's fault. `starved`: it did not get its processor time.
 * `killed`: the host ran out of memory.
 */
type ExitReason = 'time' | 'memory' | 'crash' | 'stopped' | 'starved' | 'killed';

/** V8 aborts when its heap is full. */
const EXIT_REASON_BY_SIGNAL: Partial<Record<NodeJS.Signals, ExitReason>> = {
  SIGABRT: 'memory',
  SIGKILL: 'killed',
  SIGTERM: 'stopped',
};

function spawnConfined({ program, prefix, memoryMb }: ChildOptions): ChildProcess {
  const [command = '', ...args] = [
    ...prefix,
    process.execPath,
    `--max-old-space-size=${memoryMb}`,
    '--max-semi-space-size=4',
    '--no-allocation-site-pretenuring', // As in node/host/supervisor/process-memory.ts.
    backgroundThreadsOption(),
    '--disallow-code-generation-from-strings',
    '--no-warnings',
    ...sandboxNodeFlags(),
    program,
  ];
  // Detached, so that Ctrl-C does not kill it while a message is still being processed.
  return spawn(command, args, {
    stdio: ['pipe', 'ignore', 'pipe', 'pipe'],
    env: {},
    cwd: '/',
    detached: true,
  });
}

export class DocumentChild {
  readonly #child: ChildProcess;
  readonly #memoryMb: number;
  readonly #exited: Promise<void>;
  #exitReason: ExitReason | null = null;
  /** Ends the current wait for a message. */
  #settle: (message: unknown) => void = () => {};
  /** Kept only until the process is ready, because a reader may later print parts of a document. */
  #startError: string | null = '';

  /** Rejects if the process does not become ready. */
  static async start(options: ChildOptions): Promise<DocumentChild> {
    const child = new DocumentChild(spawnConfined(options), options.memoryMb);
    await child.#waitUntilReady();
    return child;
  }

  private constructor(child: ChildProcess, memoryMb: number) {
    this.#child = child;
    this.#memoryMb = memoryMb;
    this.#exited = new Promise<void>((resolve) => {
      child.on('error', (error) => {
        this.#startError = error.message;
        if (child.pid === undefined) resolve();
      });
      child.once('close', (_, signal) => {
        this.#exitReason ??= (signal && EXIT_REASON_BY_SIGNAL[signal]) ?? 'crash';
        resolve();
      });
    });
    void this.#exited.then(() => this.#settle(null));
    child.stderr?.on('data', (chunk: Buffer) => {
      if (this.#startError !== null) this.#startError += chunk.toString();
    });
    const socket = child.stdio?.[3] as Socket | undefined;
    const onData = createFrameReader(
      (message) => this.#settle(message),
      () => RESULT_BYTES_MAX,
    );
    for (const stream of [child.stdin, socket]) stream?.on('error', () => {}); // The exit follows.
    socket?.on('data', (chunk: Buffer) => {
      try {
        onData(chunk);
      } catch {
        this.#kill('crash');
      }
    });
  }

  /** One request at a time. Never rejects. */
  async read(request: DocumentRequest): Promise<{ result: DocumentResult | ExitReason; cpuTimeMs: number }> {
    if (this.#exitReason) return { result: this.#exitReason, cpuTimeMs: 0 };
    const frame = encodeFrame(request);
    this.#child.stdin?.write(frame, () => freeBuffer(frame));
    const { message, cpuTimeMs } = await this.#nextMessage(request.timeoutMs, request.waitMs);
    const result = this.#exitReason ? null : validateResult(message, request);
    if (!result) this.#kill('crash');
    return { result: result ?? this.#exitReason ?? 'crash', cpuTimeMs };
  }

  /** False once it has ended, or if it has kept so much memory that the next document would have too little. */
  isReusable(): boolean {
    return this.#exitReason === null && readResidentMb(this.#child.pid) < this.#memoryMb / 2;
  }

  /** Resolves when it has exited. */
  stop(): Promise<void> {
    this.#kill('stopped');
    return this.#exited;
  }

  async #waitUntilReady(): Promise<void> {
    if ((await this.#nextMessage(STARTUP_TIMEOUT_MS, 0)).message !== 'ready') {
      this.#kill('crash');
      const lines = (this.#startError ?? '').split('\n').filter((line) => line !== '');
      throw new Error(lines.find((line) => /^\w*Error\b/.test(line)) ?? lines[0] ?? 'it did not respond');
    }
    this.#startError = null;
    preferForOomKill(this.#child.pid);
  }

  async #nextMessage(timeoutMs: number, waitMs: number): Promise<{ message: unknown; cpuTimeMs: number }> {
    const usedMs = startCpuClock(this.#child.pid);
    const timer = setTimeout(
      () => this.#kill(usedMs() >= timeoutMs ? 'time' : 'starved'),
      timeoutMs + waitMs,
    );
    const poll = setInterval(() => {
      if (usedMs() >= timeoutMs) this.#kill('time');
      if (readResidentMb(this.#child.pid) > this.#memoryMb) this.#kill('memory');
    }, POLL_INTERVAL_MS);
    const message = await new Promise((resolve) => {
      this.#settle = resolve;
    });
    clearTimeout(timer);
    clearInterval(poll);
    return { message, cpuTimeMs: usedMs() };
  }

  #kill(reason: ExitReason): void {
    this.#exitReason ??= reason;
    this.#child.kill('SIGKILL');
  }
}
