/**
 * The supervisor starts a gateway's processes, keeps them running, restarts them on request, and stops them cleanly.
 *
 * A process that depends on another (`keys` on the ledger, `receive` on the spool key) waits for it by itself.
 */

import { fileURLToPath } from 'node:url';
import type { Settings } from '#node/platform/config/settings.ts';
import { SettingsError } from '#node/platform/config/settings-error.ts';
import { endPowerDrain } from '#node/platform/levels/run-level.ts';
import type { ProcessContext, RunningProcess } from '#node/platform/runtime/running-process.ts';
import { isPackaged, PACKAGE_DATA, PACKAGE_SETTINGS } from '#node/platform/runtime/unit.ts';
import { endForwarding } from '#node/platform/syslog/forward-log.ts';
import { awaitStartUp } from './await-start-up.ts';
import { claimDataFolder } from './claim-data-folder.ts';
import { guardDemoMode } from './demo-guard.ts';
import { openDowntimeLog } from './downtime-log.ts';
import { isProcessEnabled, PROCESS_NAMES } from './process-table.ts';
import { printReadyBanner } from './ready-banner.ts';
import { serveRestarts } from './serve-restarts.ts';
import { StartMonitor } from './start-monitor.ts';
import { createSupervisedProcess } from './supervised-process.ts';
import { serveSyncs } from './sync-service.ts';

const MEMBER_POLL_MS = 500; // How soon `peer` starts after `sealgate cluster init`.

const MAIN = fileURLToPath(new URL('../../main.ts', import.meta.url));

/**
 * Resolves before the processes are ready, so that a slow start can be stopped. `readSettings` rereads the file, and throws
 * with a message for the operator.
 */
export async function superviseGateway(
  context: ProcessContext,
  args: readonly string[],
  readSettings: () => Settings,
): Promise<RunningProcess> {
  const { layout } = context;
  let { settings } = context;
  if (isPackaged()) requirePackagePaths(context);
  // A standalone webmail server may share the data folder of a demo gateway.
  await claimDataFolder(
    context,
    PROCESS_NAMES.filter((name) => name !== 'webmail' || isProcessEnabled(name, settings, layout)),
  );
  guardDemoMode(settings, layout);
  endPowerDrain(layout);
  const downtimes = openDowntimeLog(context);
  const syncs = await serveSyncs(context);
  const getContext = (): ProcessContext => ({ ...context, settings });
  const processes = new Map(
    PROCESS_NAMES.map((name) => [
      name,
      createSupervisedProcess(name, { main: MAIN, args }, getContext, downtimes),
    ]),
  );
  const monitor = new StartMonitor(processes);
  const enabledProcesses = [...processes].filter(([name]) => isProcessEnabled(name, settings, layout));

  // Start `peer` as soon as this gateway has created or joined a cluster.
  const membershipPoll = setInterval(() => {
    if (!isProcessEnabled('peer', settings, layout)) return;
    clearInterval(membershipPoll);
    const peer = processes.get('peer');
    if (peer && !peer.isSupervised()) void monitor.waitFor([peer.start()]);
  }, MEMBER_POLL_MS).unref();

  // Start in parallel: each process waits for the sockets and files that it needs.
  const started = awaitStartUp(
    monitor,
    enabledProcesses.map(([, child]) => child.start(settings)),
  );
  const restarts = await serveRestarts(context, {
    processes,
    monitor,
    started,
    readSettings,
    useSettings(next) {
      guardDemoMode(next, layout, settings.tryOut);
      settings = next;
    },
  });
  let isStopping = false;
  void started.then((failed) => {
    if (isStopping) return;
    const notReady = failed.map(({ name, problem }) => `  ${name}: ${problem}`);
    // Keep going: the other processes work, and the admin UI may be the way to fix it.
    if (notReady.length > 0)
      console.log(['Sealgate is running, but these processes are not ready yet:', ...notReady].join('\n'));
    void Promise.all(enabledProcesses.map(([, child]) => child.ready)).then(() => printReadyBanner(context));
    downtimes.gatewayReady();
  });
  return {
    async stop() {
      isStopping = true;
      downtimes.gatewayStopping();
      clearInterval(membershipPoll);
      await restarts.close();
      for (const child of [...processes.values()].reverse()) await child.stop();
      await syncs.close();
      await endForwarding();
    },
  };
}

function requirePackagePaths({ settings, layout }: ProcessContext): void {
  if (settings.file === undefined)
    throw new SettingsError(`${PACKAGE_SETTINGS} is missing. Recreate it, or restore a backup.`);
  if (layout.root !== PACKAGE_DATA)
    throw new SettingsError(
      `data: the services of the Debian package work in ${PACKAGE_DATA}. Mount another disk there.`,
    );
}
