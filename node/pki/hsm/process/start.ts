/**
 * The `hsm` process, which holds the PKCS#11 sessions and the PIN. It runs only if `hsm` is configured.
 *
 * The vendor's module runs inside it, so a crash or hang affects neither `keys` nor any message, and the supervisor
 * restarts it. If the compiler or the vendor's library is missing, the process still runs, reports the problem, and
 * continues once it is fixed.
 */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { ZodType } from 'zod';
import { AddonError, ensureAddon, requireAddon } from '#node/pki/hsm/addon.ts';
import { type HsmConsolePort, HsmError, type HsmPort, type HsmStatus } from '#node/pki/hsm/port.ts';
import { serveKeys } from '#node/pki/keys/process/serve.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { SettingsError } from '#node/platform/config/settings-error.ts';
import type { ProcessContext, RunningProcess, StartProcess } from '#node/platform/runtime/running-process.ts';
import { startJobs } from '#node/platform/runtime/scheduler.ts';
import { ShutdownStack } from '#node/platform/runtime/shutdown-stack.ts';
import { CONSOLE_REQUESTS, REQUESTS } from '../requests.ts';
import { checkToken } from './check-token.ts';
import { createRejectedPinStore } from './pin.ts';
import { createSessionPool } from './session-pool.ts';
import { createHsmToken } from './token.ts';

/** The process restarts itself when every session has been hanging for this long. */
const STUCK_MS = 600_000;
const POLL_MS = 30_000;
const DEPENDENCY_POLL_MS = 1000;

type HsmSettings = NonNullable<Settings['hsm']>;

export const start: StartProcess = async (context) => {
  const { hsm } = context.settings;
  if (!hsm) throw new SettingsError('`hsm` is not configured');
  const missing = findMissingDependency(hsm.module, ensureAddon);
  return missing === null ? runToken(context, hsm) : waitForDependencies(context, hsm, missing);
};

async function serve(
  { layout, log }: ProcessContext,
  port: HsmPort & HsmConsolePort,
): Promise<RunningProcess> {
  const servers = [
    await serveKeys<HsmPort>(layout.hsmSocket, port, REQUESTS, log),
    await serveKeys<HsmConsolePort>(layout.hsmConsoleSocket, port, CONSOLE_REQUESTS, log),
  ];
  return { stop: async () => void (await Promise.all(servers.map((server) => server.close()))) };
}

async function waitForDependencies(
  context: ProcessContext,
  hsm: HsmSettings,
  initialProblem: string,
): Promise<RunningProcess> {
  context.log.error({ missing: initialProblem }, 'the security module cannot be used');
  // Polls do not run the compiler again; the error from start-up still applies.
  const checkMissing = (): string | null =>
    findMissingDependency(hsm.module, () => requireAddon(initialProblem));
  const placeholder = createUnavailablePort(() => checkMissing() ?? initialProblem, hsm.sessions);
  let running = serve(context, placeholder);
  await running;
  const timer = setInterval(() => {
    if (checkMissing() !== null) return;
    clearInterval(timer);
    running = running.then(({ stop }) => stop()).then(() => runToken(context, hsm));
  }, DEPENDENCY_POLL_MS);
  return {
    async stop() {
      clearInterval(timer);
      await (await running).stop();
    },
  };
}

async function runToken(context: ProcessContext, hsm: HsmSettings): Promise<RunningProcess> {
  const { layout, log } = context;
  const shutdown = new ShutdownStack();
  const pool = shutdown.add(createSessionPool({ module: hsm.module, token: hsm.token }, hsm.sessions));
  const token = createHsmToken(pool, {
    pin: hsm.pin,
    rejectedPins: createRejectedPinStore(join(layout.hsm, 'refused-pin')),
    timeoutMs: hsm.timeoutMs,
    sessionsMax: hsm.sessions,
    log,
  });
  shutdown.add(await serve(context, { ...token, check: () => checkToken(token) }));
  const checkHealth = (): void => {
    void token.status({}); // Keeps the state current, so that a recovered token is ready before a message needs it.
    if (!pool.isStuck(STUCK_MS)) return;
    log.fatal('the module hangs in every session');
    process.kill(process.pid, 'SIGKILL'); // A normal exit would wait for the hanging threads.
  };
  shutdown.add(startJobs(log, [{ name: 'hsm-health', intervalMs: POLL_MS, run: checkHealth }]));
  void token.status({}).then(({ state, lacks }) => log.info({ state, lacks }, 'token status checked'));
  return shutdown;
}

/** Returns null if nothing is missing. `checkAddon` throws AddonError if `pkcs11js` is unusable. */
function findMissingDependency(module: string, checkAddon: () => void): string | null {
  try {
    checkAddon();
  } catch (error) {
    if (error instanceof AddonError) return error.message;
    throw error;
  }
  return existsSync(module)
    ? null
    : `${module} does not exist: install the vendor's library, or correct hsm.module`;
}

function createUnavailablePort(missing: () => string, sessionsMax: number): HsmPort & HsmConsolePort {
  const rejectAll = <Method extends string>(requests: Readonly<Record<Method, ZodType>>) =>
    Object.fromEntries(
      Object.keys(requests).map((method) => [
        method,
        () => Promise.reject(new HsmError('unavailable', missing())),
      ]),
    ) as Record<Method, () => Promise<never>>;
  const status = async (): Promise<HsmStatus> => ({
    state: 'not-installed',
    missing: missing(),
    token: null,
    lacks: [],
    sessions: { inUse: 0, max: sessionsMax },
  });
  return {
    ...rejectAll(REQUESTS),
    ...rejectAll(CONSOLE_REQUESTS),
    status,
    state: async () => 'not-installed',
  };
}
