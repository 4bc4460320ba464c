/** `sealgate config reload`. Whoever may edit `sealgate.yaml` may call the supervisor, so this works while `web` is down. */
import { setTimeout as sleep } from 'node:timers/promises';
import { CommandFailed, noGatewayError } from '#node/admin/client/admin-client.ts';
import { isLocked } from '#node/host/supervisor/process-lock.ts';
import { PROCESS_NAMES } from '#node/host/supervisor/process-table.ts';
import { createSupervisorClient, type RestartReport } from '#node/host/supervisor/supervisor-client.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import type { Lines } from '../core/output.ts';

const POLL_MS = 250;

/** Resolves once every process runs with the file's settings, or has failed to. */
export async function reloadSettings(layout: Layout): Promise<RestartReport> {
  const supervisor = createSupervisorClient(layout);
  if (!supervisor.isAvailable() && !PROCESS_NAMES.some((name) => isLocked(layout.root, name)))
    throw noGatewayError(layout);
  const response = await supervisor.reload();
  if (response.kind !== 'done') throw new CommandFailed(response.problem);
  let report: RestartReport | null = response;
  while (report?.webFollows) {
    await sleep(POLL_MS);
    report = await supervisor.lastRestart();
  }
  if (report === null) throw new CommandFailed('The gateway stopped before the settings were in effect.');
  return report;
}

export function describeReload({ restarted, stopped, failed }: RestartReport): Lines {
  if (failed.length > 0)
    return [
      failed.map(({ name, problem }) => `${name}: ${problem}`),
      'The settings are not in effect in these processes. Correct the file, and reload it again.',
    ];
  return [
    restarted.length > 0 && `restarted: ${restarted.join(', ')}`,
    stopped.length > 0 && `stopped: ${stopped.join(', ')}`,
    'done; the settings are in effect',
  ];
}
