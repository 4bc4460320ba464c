/** Finds out which of the gateway's processes are ready, starting or down. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { isStarting, readDowntimes } from '#node/host/supervisor/downtime-log.ts';
import { isLocked } from '#node/host/supervisor/process-lock.ts';
import {
  isProcessEnabled,
  isUp,
  PROCESS_NAMES,
  type ProcessName,
} from '#node/host/supervisor/process-table.ts';
import type { createSupervisorClient } from '#node/host/supervisor/supervisor-client.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { withTimeout } from '#node/platform/runtime/timeout.ts';
import type { ProcessStatus } from './status-types.ts';

const SUPERVISOR_TIMEOUT_MS = 2000;
const LISTENING_PROCESSES: readonly ProcessName[] = ['receive', 'portal', 'publish', 'webmail'];

type Supervisor = ReturnType<typeof createSupervisorClient>;

interface ProbeOptions {
  /** Checks a listening process by its lock instead of connecting to it. */
  readonly skipPortProbes: boolean;
}

export function listProcesses(
  deps: ServiceDeps,
  supervisor: Supervisor,
  options: ProbeOptions,
): Promise<ProcessStatus[]> {
  const { settings, layout } = deps;
  const names = PROCESS_NAMES.filter((name) => isProcessEnabled(name, settings, layout));
  return Promise.all(
    names.map(async (name): Promise<ProcessStatus> => {
      const detail = await findProcessFault(deps, name, options);
      if (detail === '') return { name, state: 'ready', sinceMs: null, detail };
      const state = (await isExpectedToBeDown(layout, supervisor, name)) ? 'starting' : 'down';
      return { name, state, sinceMs: null, detail };
    }),
  );
}

/** Empty if the process works. */
async function findProcessFault(
  { settings, layout }: ServiceDeps,
  name: ProcessName,
  { skipPortProbes }: ProbeOptions,
): Promise<string> {
  const isRunning =
    skipPortProbes && LISTENING_PROCESSES.includes(name)
      ? isLocked(layout.root, name)
      : await isUp(name, settings, layout);
  if (!isRunning) return 'does not answer';
  return name === 'receive' && isSpoolBroken(layout) ? 'the disk failed a sync: no mail is accepted' : '';
}

async function isExpectedToBeDown(
  layout: Layout,
  supervisor: Supervisor,
  name: ProcessName,
): Promise<boolean> {
  if (isStarting(readDowntimes(layout) ?? [], name, Date.now())) return true;
  const progress = await withTimeout(supervisor.progress(), SUPERVISOR_TIMEOUT_MS);
  return progress?.starting.some((process) => process.name === name) ?? false;
}

/** `receive` reports this through a file, its only channel to this process. */
function isSpoolBroken(layout: Layout): boolean {
  try {
    return JSON.parse(readFileSync(join(layout.trace, 'receive.state.json'), 'utf8')).state === 'broken';
  } catch {
    return false; // Not reported yet.
  }
}
