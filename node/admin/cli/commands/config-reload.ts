/** `sealgate config reload`. Whoever may edit `sealgate.yaml` may call the supervisor, so this works while `web` is down. */
import { accessSync, constants } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { CommandFailed, noGatewayError } from '#node/admin/client/admin-client.ts';
import { isLocked } from '#node/host/supervisor/process-lock.ts';
import { PROCESS_NAMES } from '#node/host/supervisor/process-table.ts';
import {
  createSupervisorClient,
  type RestartReport,
  type SupervisorClient,
} from '#node/host/supervisor/supervisor-client.ts';
import { loadConfiguredCertificate, TLS_SECTIONS } from '#node/pki/tls/configured-certificate.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { SettingsError } from '#node/platform/config/settings-error.ts';
import { failOn } from '../core/errors.ts';
import type { Lines } from '../core/output.ts';

const POLL_MS = 250;

/** In the Debian package, only root and the server itself may read its key. */
function isCertificateAccessDenied(settings: Settings, section: (typeof TLS_SECTIONS)[number]): boolean {
  const { tlsCertificate, tlsKey } = settings[section] ?? {};
  try {
    for (const path of [tlsCertificate, tlsKey]) if (path) accessSync(path, constants.R_OK);
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EACCES';
  }
}

/** Resolves once every process runs with the file's settings, or has failed to. */
export async function reloadSettings(settings: Settings, layout: Layout): Promise<RestartReport> {
  const supervisor = createSupervisorClient(layout);
  if (!supervisor.isAvailable() && !PROCESS_NAMES.some((name) => isLocked(layout.root, name)))
    throw noGatewayError(layout);
  await checkCertificates(settings);
  const response = await supervisor.reload();
  if (response.kind !== 'done') throw new CommandFailed(response.problem);
  return awaitWebRestart(supervisor, response);
}

/** A server may have to restart before it can read new files, which would end its sessions for nothing if they are invalid. */
async function checkCertificates(settings: Settings): Promise<void> {
  for (const section of TLS_SECTIONS.filter((name) => !isCertificateAccessDenied(settings, name)))
    await failOn([SettingsError], () => loadConfiguredCertificate(settings, section));
}

/** The supervisor responds before it restarts `web`, so the final report must be polled for. */
async function awaitWebRestart(
  supervisor: SupervisorClient,
  firstReport: RestartReport,
): Promise<RestartReport> {
  let report: RestartReport | null = firstReport;
  while (report?.webFollows) {
    await sleep(POLL_MS);
    report = await supervisor.lastRestart();
  }
  if (report === null) throw new CommandFailed('The gateway stopped before the settings were in effect.');
  return report;
}

export function describeReload({ restarted, stopped, failed, undone: isRolledBack }: RestartReport): Lines {
  if (failed.length > 0)
    return [
      failed.map(({ name, problem }) => `${name}: ${problem}`),
      isRolledBack
        ? 'The gateway keeps its previous settings. Correct the file now, because a process that restarts will read it.'
        : 'These processes are not running. Correct the problem, and reload the file again.',
    ];
  return [
    restarted.length > 0 && `restarted: ${restarted.join(', ')}`,
    stopped.length > 0 && `stopped: ${stopped.join(', ')}`,
    'done; the settings are in effect',
  ];
}
