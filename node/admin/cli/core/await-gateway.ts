/** Lets a command outlast a restart of the admin server, so that the next line of a script need not wait for it. */
import { setTimeout as sleep } from 'node:timers/promises';
import { type AdminClient, CommandFailed, NoGatewayError } from '#node/admin/client/admin-client.ts';
import { formatProgress } from '#node/host/supervisor/start-progress.ts';
import type { SupervisorProgress } from '#node/host/supervisor/supervisor-client.ts';

const POLL_MS = 250;

/** Repeats only queries, and changes that never reached the gateway. */
export function waitingForRestarts(
  client: AdminClient,
  getProgress: () => Promise<SupervisorProgress>,
): AdminClient {
  async function callWhenUp<T>(call: () => Promise<T>): Promise<T> {
    // A restart may have ended between the first attempt and the call to the supervisor.
    for (let isLastAttempt = false; ;) {
      try {
        return await call();
      } catch (error) {
        if (!(error instanceof NoGatewayError) || isLastAttempt) throw error;
      }
      const { isRestarting, starting } = await getProgress();
      if (isRestarting) await sleep(POLL_MS);
      else if (starting.some(({ name }) => name === 'web'))
        throw new CommandFailed(`The gateway is not ready yet. ${formatProgress(starting)}.`);
      else isLastAttempt = true;
    }
  }
  return {
    query: (procedure, input) => callWhenUp(() => client.query(procedure, input)),
    mutate: (procedure, input) => callWhenUp(() => client.mutate(procedure, input)),
  };
}
