/**
 * Supervises the front end process, and restarts it once its visitors have left, because what they typed and read
 * passed through its memory. A restart neither closes the port nor signs anyone out: this process owns the listening
 * socket and shares it (node:cluster), and the old front end finishes its requests.
 */

import cluster, { type Worker } from 'node:cluster';
import { fileURLToPath } from 'node:url';
import { HOUR_MS } from '#domain/kernel/time-units.ts';
import { permissionArguments } from '#node/platform/config/permission-arguments.ts';
import { createSyncHandler } from '#node/platform/files/delegated-sync.ts';
import { serveChild } from '#node/platform/ipc/parent-calls.ts';
import type { ProcessContext } from '#node/platform/runtime/running-process.ts';
import { UNIT_VARIABLE } from '#node/platform/runtime/unit.ts';
import { getVirtualListeners } from '#node/platform/service-address/service-listeners.ts';
import type { FrontEndCalls, FrontEndPort } from './front-end/front-end-calls.ts';
import { type VisitorCalls, visitorFoldersPath } from './visitors/visitor-inbox.ts';

const PROGRAM = fileURLToPath(new URL('./front-end/front-end-process.ts', import.meta.url));
const RESTART_DELAY_MS = 1_000;
const POLL_MS = 5_000;
/** Restart after this long without a session or a request. */
const IDLE_MS = 15_000;
/** Restart after this long even if the server is never idle. */
const AGE_MAX_MS = HOUR_MS;
const DRAIN_TIMEOUT_MS = 600_000; // Allows for an upload over a slow connection.

export interface FrontEnd {
  /** Restarts the front end, for example to load a new certificate. Logs a failure, and rejects. */
  restart(): Promise<void>;
  stop(): void;
}

/** Resolves once the front end is listening. `isIdle`: nobody is signed in. */
export async function superviseFrontEnd(
  { settings, layout, log }: ProcessContext,
  calls: FrontEndCalls & VisitorCalls,
  isIdle: () => boolean,
): Promise<FrontEnd> {
  const fork = prepareCluster({ settings, layout });
  const sync = createSyncHandler([visitorFoldersPath(layout)]);
  let current: Worker | null = null;
  let startedAtMs = 0;
  let idleSinceMs = 0;
  let isUsed = false;
  let stopping = false;

  /** Rejects if the port cannot be opened. */
  function spawn(): Promise<void> {
    const opened = Promise.withResolvers<void>();
    const reportListenError = (details: object): void =>
      opened.reject(Object.assign(new Error('cannot open the port'), details));
    const worker = fork();
    current = worker;
    startedAtMs = performance.now();
    isUsed = false;
    /**
     * Anonymous requests count too: an invitation link contains an address, and a form from an expired session contains
     * its text.
     */
    const trackUse =
      <Params, Result>(call: (params: Params) => Result) =>
      (params: Params): Result => {
        isUsed = true;
        idleSinceMs = performance.now();
        return call(params);
      };
    const { beginSession, session, getSharedSettings, branding } = calls;
    const tracked = {
      beginSession: trackUse(beginSession),
      session: trackUse(session),
      getSharedSettings: trackUse(getSharedSettings),
      branding: trackUse(branding),
    };
    const gateway = settings.webmail?.builtIn ? { name: settings.node, dataFolder: layout.root } : null;
    const getConfig = () => ({ ...calls.start({}), virtual: getVirtualListeners(settings), gateway });
    serveChild<FrontEndPort>(
      worker.process,
      { ...calls, ...tracked, start: getConfig, reportListenError, sync },
      (error, method) => log.error({ method, error: error.message }, 'call from the front end failed'),
    );
    worker.once('exit', (code) => {
      opened.reject(new Error('the front end exited during start-up'));
      if (stopping || worker !== current) return;
      log.warn({ code }, 'front end exited; restarting');
      setTimeout(restart, RESTART_DELAY_MS);
    });
    worker.process.on('message', (message) => {
      if (message !== 'ready') return;
      // Drain all older workers, including any whose replacement failed to start.
      for (const other of Object.values(cluster.workers ?? {}))
        if (other && other !== worker && !other.exitedAfterDisconnect) drain(other);
      opened.resolve();
    });
    return opened.promise;
  }

  function restart(): Promise<void> {
    const opened = spawn();
    opened.catch((error: Error) => log.error({ error: error.message }, 'cannot restart the front end'));
    return opened;
  }

  const timer = setInterval(() => {
    const now = performance.now();
    if (!isIdle()) idleSinceMs = now;
    if (isUsed && (now - idleSinceMs > IDLE_MS || now - startedAtMs > AGE_MAX_MS)) void restart();
  }, POLL_MS);

  await spawn();
  return {
    restart,
    stop() {
      stopping = true;
      clearInterval(timer);
      for (const worker of Object.values(cluster.workers ?? {})) worker?.process.kill();
    },
  };
}

/** Returns a function that starts a worker, with few permissions and an almost empty environment. */
function prepareCluster({ settings, layout }: Pick<ProcessContext, 'settings' | 'layout'>): () => Worker {
  // Each worker accepts connections itself, so this process never sees browser traffic.
  cluster.schedulingPolicy = cluster.SCHED_NONE;
  const sockets = { read: [`${layout.webmailSessions}/*`], write: [`${layout.webmailSessions}/*`] };
  cluster.setupPrimary({
    exec: PROGRAM,
    args: [],
    execArgv: permissionArguments(settings, {
      ...sockets,
      folders: [visitorFoldersPath(layout)],
      mustExist: [layout.webmailSessions],
    }),
  });
  const emptyEnv = Object.fromEntries(Object.keys(process.env).map((name) => [name, undefined]));
  const env = {
    ...emptyEnv,
    NODE_NO_WARNINGS: '1',
    SEALGATE_LOG_LEVEL: process.env.SEALGATE_LOG_LEVEL,
    MALLOC_ARENA_MAX: '2',
    [UNIT_VARIABLE]: process.env[UNIT_VARIABLE],
  };
  return () => cluster.fork(env);
}

/** Lets the worker finish its requests, and kills it if that takes too long. */
function drain(worker: Worker): void {
  if (worker.isDead()) return;
  worker.disconnect();
  const timer = setTimeout(() => worker.kill(), DRAIN_TIMEOUT_MS);
  worker.once('exit', () => clearTimeout(timer));
}
