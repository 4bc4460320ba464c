/** The server side of supervisor-client.ts. Handles one request at a time, once the gateway has started. */
import { startIpcServer } from '#node/platform/ipc/server.ts';
import type { ProcessContext } from '#node/platform/runtime/running-process.ts';
import { findPendingRollback } from './pending-rollback.ts';
import { isProcessEnabled, PROCESS_NAMES } from './process-table.ts';
import { RestartQueue } from './restart-queue.ts';
import { Restarter, type SupervisorState } from './restarter.ts';
import type { SupervisorPort } from './supervisor-client.ts';

export async function serveRestarts(
  context: ProcessContext,
  supervisor: SupervisorState,
): Promise<{ close(): Promise<void> }> {
  const { layout, log } = context;
  const restarter = new Restarter(context, supervisor);
  const queue = new RestartQueue(context, supervisor, restarter);
  const interrupted = findPendingRollback(context);
  if (interrupted)
    void queue.enqueue({
      select: (settings) => restarter.findOutdated(settings, { retriesFailed: true }),
      rollback: interrupted,
    });

  const server = await startIpcServer<SupervisorPort>(layout.supervisorSocket, {
    calls: {
      restart: ({ name }) =>
        queue.enqueue({
          select(settings) {
            if (PROCESS_NAMES.includes(name) && isProcessEnabled(name, settings, layout))
              return { names: [name], reloaded: [] };
            throw new Error(`This gateway has no process ${name}.`);
          },
        }),
      // A process that was down anyway must not cause a rollback, but a plain reload reports it.
      reload: ({ wayBack }) =>
        queue.enqueue({
          select: (settings) => restarter.findOutdated(settings, { retriesFailed: !wayBack }),
          rollback: wayBack ?? undefined,
          revertsProcesses: !wayBack,
        }),
      last: () => queue.lastReport,
      progress: () => ({
        isRestarting: queue.isRestarting,
        isRollingBack: queue.isRollingBack,
        starting: supervisor.monitor.listProgress(),
      }),
    },
    onError: (error, method) => log.error({ method, error: (error as Error).message }, 'request failed'),
  });
  return {
    close() {
      restarter.close();
      return server.close();
    },
  };
}
