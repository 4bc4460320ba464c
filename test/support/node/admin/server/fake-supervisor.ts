/** Stands in for the supervisor. It restarts nothing, but a changed `sealgate.yaml` reaches the running admin server. */

import { takeLock } from '#node/host/supervisor/process-lock.ts';
import type { RestartReport, SupervisorPort } from '#node/host/supervisor/supervisor-client.ts';
import { loadSettings } from '#node/platform/config/load-settings.ts';
import { startIpcServer } from '#node/platform/ipc/server.ts';
import type { ProcessContext } from '#node/platform/runtime/running-process.ts';

export function serveSupervisor({ settings, layout }: ProcessContext) {
  takeLock(layout.root, 'start', false);
  const report = (): RestartReport => ({
    kind: 'done',
    atMs: Date.now(),
    restarted: [],
    stopped: [],
    failed: [],
    undone: false,
    webFollows: false,
  });
  function reload(): RestartReport {
    const changed = loadSettings(settings.file, undefined);
    for (const name of Object.keys(settings)) Reflect.deleteProperty(settings, name);
    Object.assign(settings, changed);
    return report();
  }
  return startIpcServer<SupervisorPort>(layout.supervisorSocket, {
    calls: {
      restart: report,
      reload,
      last: () => null,
      progress: () => ({ isRestarting: false, starting: [] }),
    },
    onError(error) {
      throw error;
    },
  });
}
