/** Starts the supervisor or one of a gateway's processes in this Node.js process, and stops it on a signal. */

import { parseArgs } from 'node:util';
import { ExtensionError } from '#node/formats/extensions/extension-error.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { adoptLiveSettings } from '#node/platform/config/live-settings.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { SettingsError } from '#node/platform/config/settings-error.ts';
import { isWebmailOnly } from '#node/platform/config/webmail-only.ts';
import { followLogLevel } from '#node/platform/levels/log-level.ts';
import { followSharedSecrets } from '#node/platform/levels/shared-secrets.ts';
import { followTlsRoots } from '#node/platform/levels/tls-roots.ts';
import { releaseMemoryWhenIdle, STARTUP_CHECK_INTERVALS_MS } from '#node/platform/runtime/idle-memory.ts';
import { createProcessLog, writeLogLine } from '#node/platform/runtime/log.ts';
import type { ProcessContext, RunningProcess, StartProcess } from '#node/platform/runtime/running-process.ts';
import { shareSchemaTraits } from '#node/platform/runtime/schema-traits.ts';
import { beginStartUp, beginWait, type StartStatus } from '#node/platform/runtime/start-status.ts';
import { isOrphaned, isSupervised, STOP_WAIT_MS } from '#node/platform/runtime/started-by.ts';
import { claimProcess, DataFolderInUseError } from './claim-data-folder.ts';
import { isLocked, readLockHolder, recordReload } from './process-lock.ts';
import type { ProcessName } from './process-table.ts';
import { connectToSupervisor, type ProcessReport, type SupervisorLink } from './supervisor-link.ts';
import { connectToSyncService, SYNC_CLIENTS, serveSyncs } from './sync-service.ts';

export type Program = (args: string[]) => Promise<void>;

type LoadProcess = () => Promise<{ start: StartProcess }>;

function parseOptions(command: string, args: string[]): { readonly config?: string; readonly data?: string } {
  try {
    return parseArgs({ args, options: { config: { type: 'string' }, data: { type: 'string' } } }).values;
  } catch (error) {
    const [problem] = (error as Error).message.split('. '); // The rest is about positional arguments.
    throw new SettingsError(`${problem}\nsealgate ${command} [--config FILE] [--data FOLDER]`);
  }
}

/** Loaded lazily: the schema and YAML parser take 3 MB, which a process saves if it gets its settings from the supervisor. */
async function createSettingsReader(command: string, args: string[]): Promise<() => Settings> {
  const { config, data } = parseOptions(command, args);
  const { loadSettings } = await import('#node/platform/config/load-settings.ts');
  return () => loadSettings(config, data);
}

function createContext(command: string, settings: Settings): ProcessContext {
  const log = createProcessLog(command);
  // The supervisor has already logged these warnings for its processes.
  if (!isSupervised())
    for (const { place, problem } of [...(settings.ignored ?? []), ...(settings.warnings ?? [])])
      log.warn({ setting: place }, problem);
  const context = { settings, layout: dataLayout(settings.data), log };
  followLogLevel(context);
  followTlsRoots(context.layout, log);
  followSharedSecrets(context.layout, log);
  return context;
}

function stopOnSignals(running: RunningProcess, context: ProcessContext): () => void {
  let stopping = false;
  const stop = (): void => {
    if (stopping) return;
    stopping = true;
    running.stop().then(
      () => process.exit(0),
      (error: Error) => {
        context.log.error({ error: error.message }, 'stop failed');
        process.exit(1);
      },
    );
  };
  process.on('SIGTERM', stop);
  // Ctrl+C reaches every process of the terminal. The supervisor stops its own in order, and would restart any that left early.
  process.on('SIGINT', isSupervised() ? () => {} : stop);
  return stop;
}

export function defineProgram(name: ProcessName, load: LoadProcess): Program {
  return async (args) => {
    shareSchemaTraits();
    const link = await connectToSupervisor();
    process.on(
      'uncaughtExceptionMonitor',
      (error) => void link?.report({ crash: String(error?.message ?? error) }),
    );
    await startProcess(name, args, load, link).catch((error) => exitOnError(error, link));
  };
}

async function startProcess(
  name: ProcessName,
  args: string[],
  load: LoadProcess,
  link: SupervisorLink | null,
): Promise<void> {
  // Checked once: if the supervisor dies during start-up, the next one must wait for this process, not refuse to start.
  const supervised = isSupervised();
  if (isOrphaned()) process.exit(1);
  // If the supervisor dies, its processes must neither carry on alone nor block their successors.
  let stop = (): void => process.exit(1);
  void link?.lost.then(() => {
    stop();
    setTimeout(() => process.exit(1), STOP_WAIT_MS).unref();
  });
  const settings = (await link?.settings) ?? (await createSettingsReader(name, args))();
  const context = createContext(name, settings);
  const reportStatus = (status: StartStatus): void => void link?.report({ status });
  const endStartUp = beginStartUp(context.log, reportStatus);
  // A process with the permission model may not read the marker, and cannot work without `ledger` anyway.
  if (!supervised && !process.permission && name !== 'webmail' && isWebmailOnly(context.layout))
    throw new SettingsError(`This machine is in webmail-only mode, and does not run ${name}.`);
  if (name === 'webmail' && !supervised) await exitIfDemoRunsWebmail(context);
  await claimProcess(context, name, supervised);
  if (name === 'ledger' && !supervised) await serveSyncs(context);
  if (process.permission && SYNC_CLIENTS.includes(name)) await connectToSyncService(context);
  if (context.settings.service.addresses.length > 0) await listenOnServiceAddresses(context);
  const { start } = await load();
  const running = await start(context).catch((error: Error) => failStart(error, context));
  stop = stopOnSignals(running, context);
  endStartUp();
  link?.onReload(async (next) => {
    const endReload = beginStartUp(context.log, reportStatus);
    await link.report(await reloadProcess(name, running, context, next).finally(endReload));
  });
  void link?.report('ready');
  releaseMemoryWhenIdle(STARTUP_CHECK_INTERVALS_MS);
}

async function listenOnServiceAddresses({ settings, log }: ProcessContext): Promise<void> {
  const { extendListeners } = await import('#node/platform/service-address/virtual-listeners.ts');
  const { getVirtualListeners } = await import('#node/platform/service-address/service-listeners.ts');
  extendListeners(getVirtualListeners(settings), log);
}

/** Exits if another process is unavailable. Otherwise throws, a `SettingsError` if the operator can solve the problem. */
async function failStart(error: Error, context: ProcessContext): Promise<never> {
  if (error instanceof ExtensionError) throw new SettingsError(error.message);
  const { isUnavailable } = await import('#node/storage/ledger/execute.ts');
  if (isUnavailable(error)) {
    context.log.fatal({ error: error.message }, 'cannot start');
    beginWait(`another process: ${error.message}`);
    process.exit(1); // Not a fault of the program, so no stack trace. The supervisor tries again.
  }
  const { describePortProblem } = await import('#node/platform/config/start-problem.ts');
  const problem = describePortProblem(error, context.settings);
  throw problem === null ? error : new SettingsError(problem);
}

async function reloadProcess(
  name: ProcessName,
  running: RunningProcess,
  { settings, layout, log }: ProcessContext,
  next: Settings,
): Promise<ProcessReport> {
  try {
    await running.reload?.(next);
  } catch (error) {
    const problem = (error as Error).message;
    log.error({ problem }, 'cannot use the new settings');
    return { problem };
  }
  adoptLiveSettings(settings, next);
  recordReload(layout.root, name, next.fileVersion);
  return 'ready';
}

/** Demo mode runs its own server, so `sealgate webmail` beside it has nothing to do. */
async function exitIfDemoRunsWebmail({ settings, layout }: ProcessContext): Promise<void> {
  const { root } = layout;
  if (!settings.hasDemoWebmail || !readLockHolder(root, 'webmail')?.supervised || !isLocked(root, 'webmail'))
    return;
  const { loopbackUrl, readPairingOffer } = await import('#node/partners/webmail/protocol/built-in-offer.ts');
  const offer = readPairingOffer(layout);
  if (offer === null) return;
  console.log(`Demo mode already runs webmail at ${loopbackUrl(offer.port)}. It needs no token.`);
  process.exit(0);
}

export async function runSupervisor(args: string[]): Promise<void> {
  shareSchemaTraits();
  const read = await createSettingsReader('start', args);
  const context = createContext('start', read());
  if (isWebmailOnly(context.layout)) {
    const { superviseWebmail } = await import('./webmail-supervisor.ts');
    stopOnSignals(await superviseWebmail(context, args), context);
    releaseMemoryWhenIdle(STARTUP_CHECK_INTERVALS_MS);
    return;
  }
  const { checkExtensions } = await import('#node/formats/extensions/check-extensions.ts');
  checkExtensions(context.settings);
  const readSettings = (): Settings => {
    const settings = read();
    checkExtensions(settings);
    return settings;
  };
  const { superviseGateway } = await import('./supervisor.ts');
  stopOnSignals(await superviseGateway(context, args, readSettings), context);
  releaseMemoryWhenIdle(STARTUP_CHECK_INTERVALS_MS);
}

/** Logs a problem that the operator can solve, and exits. Any other error is thrown again. */
export async function exitOnError(error: unknown, link: SupervisorLink | null = null): Promise<never> {
  if (!(error instanceof SettingsError || error instanceof DataFolderInUseError)) throw error;
  for (const line of error.message.split('\n')) writeLogLine(`${line}\n`); // Logged to the journal at error priority.
  await link?.report({ problem: error.message });
  process.exit(error instanceof DataFolderInUseError ? 1 : 2);
}
