/**
 * Keeps a process for browsers running, and starts it anew when its visitors have gone: what they have typed and read went through its
 * memory. The port is never closed meanwhile: this process holds the listening socket and lends it (node:cluster), and an old process
 * finishes what it has begun. Nobody is signed out by it.
 */
import cluster, { type Worker } from 'node:cluster';
import { fileURLToPath } from 'node:url';
import { permissionArguments } from '#node/platform/config/permission-arguments.ts';
import { serveChild } from '#node/platform/runtime/parent-calls.ts';
import type { ProcessContext } from '#node/platform/runtime/running-process.ts';
import { UNIT_VARIABLE } from '#node/platform/runtime/unit.ts';
import type { FrontEndCalls } from './front-end/front-end-calls.ts';

const PROGRAM = fileURLToPath(new URL('./front-end/front-end-process.ts', import.meta.url));
const RESTART_DELAY_MS = 1_000;
const POLL_MS = 5_000;
/** Nobody has been signed in, or looked at a page, for so long. */
const QUIET_MS = 15_000;
/** On a server that is never quiet. */
const AGE_MAX_MS = 3_600_000;
const DRAIN_TIMEOUT_MS = 600_000; // An upload over a slow line.

export interface FrontEnd {
  /** For another certificate, too. */
  renew(): void;
  stop(): void;
}

/** Resolves when it serves. `isQuiet`: nobody is signed in. */
export async function superviseFrontEnd(
  { settings, layout, log }: ProcessContext,
  calls: FrontEndCalls,
  isQuiet: () => boolean,
): Promise<FrontEnd> {
  // Each process takes connections from the one socket by itself: this one reads no octet of a browser.
  cluster.schedulingPolicy = cluster.SCHED_NONE;
  const sockets = { read: [`${layout.webmailSessions}/*`], write: [`${layout.webmailSessions}/*`] };
  cluster.setupPrimary({
    exec: PROGRAM,
    args: [],
    execArgv: permissionArguments(settings, { ...sockets, folders: [], present: [layout.webmailSessions] }),
  });
  const nothing = Object.fromEntries(Object.keys(process.env).map((name) => [name, undefined]));
  const env = {
    ...nothing,
    NODE_NO_WARNINGS: '1',
    SEALGATE_LOG_LEVEL: process.env.SEALGATE_LOG_LEVEL,
    MALLOC_ARENA_MAX: '2',
    [UNIT_VARIABLE]: process.env[UNIT_VARIABLE],
  };
  let current: Worker | null = null;
  let startedAtMs = 0;
  let quietSinceMs = 0;
  let isUsed = false;
  let stopping = false;

  /** Rejects with the error of a port that cannot be opened. */
  function open(): Promise<void> {
    const isOpen = Promise.withResolvers<void>();
    const cannotOpen = (fault: object): void =>
      isOpen.reject(Object.assign(new Error('cannot open the port'), fault));
    const worker = cluster.fork(env);
    current = worker;
    startedAtMs = performance.now();
    isUsed = false;
    /** Not only who signs in: an invitation has an address in it, and a form whose session has ended all that was written. */
    const visited =
      <Params, Result>(call: (params: Params) => Result) =>
      (params: Params): Result => {
        isUsed = true;
        quietSinceMs = performance.now();
        return call(params);
      };
    const { begin, session, shared } = calls;
    const counted = { begin: visited(begin), session: visited(session), shared: visited(shared) };
    serveChild(worker.process, { ...calls, ...counted, cannotOpen } as never, (error, method) =>
      log.error({ method, error: error.message }, 'call from the front end failed'),
    );
    worker.once('exit', (code) => {
      isOpen.reject(new Error('the front end exited during start-up'));
      if (stopping || worker !== current) return;
      log.warn({ code }, 'front end exited; restarting');
      setTimeout(restart, RESTART_DELAY_MS);
    });
    worker.process.on('message', (message) => {
      if (message !== 'ready') return;
      // Also one that a process was to replace which did not get as far as this.
      for (const other of Object.values(cluster.workers ?? {}))
        if (other && other !== worker && !other.exitedAfterDisconnect) drain(other);
      isOpen.resolve();
    });
    return isOpen.promise;
  }

  const restart = (): void => {
    open().catch((error: Error) => log.error({ error: error.message }, 'cannot restart the front end'));
  };

  function drain(worker: Worker): void {
    if (worker.isDead()) return;
    worker.disconnect();
    const timer = setTimeout(() => worker.kill(), DRAIN_TIMEOUT_MS);
    worker.once('exit', () => clearTimeout(timer));
  }

  const timer = setInterval(() => {
    const now = performance.now();
    if (!isQuiet()) quietSinceMs = now;
    if (isUsed && (now - quietSinceMs > QUIET_MS || now - startedAtMs > AGE_MAX_MS)) restart();
  }, POLL_MS);

  await open();
  return {
    renew: restart,
    stop() {
      stopping = true;
      clearInterval(timer);
      for (const worker of Object.values(cluster.workers ?? {})) worker?.process.kill();
    },
  };
}
