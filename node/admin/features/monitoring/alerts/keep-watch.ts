/** Feeds the watch of alarms and the plot of the queue from the gateway's status, whether or not anybody has the page open. */

import type { FlowTally } from '#node/admin/features/mail/messages/flow-tally.ts';
import type { StatusPort } from '#node/admin/features/monitoring/status/status-port.ts';
import { toldAlarms } from '#node/admin/features/monitoring/status/told-alarms.ts';
import { askSources } from '#node/admin/server/api/alarm-source.ts';
import { poll } from '#node/platform/runtime/poll.ts';
import type { ProcessContext } from '#node/platform/runtime/running-process.ts';
import type { AlarmWatch } from './alarm-watch.ts';

const POLL_MS_MAX = 20_000; // So late an urgent alarm is sent; a look lists the queue and the held mails.
const POLL_MS_MIN = 250;

/** Gives the function that stops it. */
export function keepWatch(
  { settings, log }: ProcessContext,
  watch: AlarmWatch,
  port: StatusPort,
  flow: Pick<FlowTally, 'noteQueueAge'>,
): () => void {
  const pauseMs = Math.max(POLL_MS_MIN, Math.min(POLL_MS_MAX, settings.alarms.raiseAfterMs / 2));
  let isFirst = true;
  async function status(nowMs: number) {
    const now = await port.status({ quietly: true });
    flow.noteQueueAge(nowMs, Math.max(0, nowMs - (now.queue.oldestMs ?? nowMs)));
    return toldAlarms(now, nowMs);
  }
  const stop = poll(
    pauseMs,
    async (stopped) => {
      const waits = isFirst; // The other processes are still starting.
      isFirst = false;
      // As a source, so that a status that cannot be had is an alarm, too.
      const alarms = waits ? null : await askSources({ status }, Date.now());
      if (alarms !== null && !stopped.aborted) await watch.look(alarms);
    },
    (error) => log.error({ error: error.message }, 'alarms not looked at'),
  );
  // Not waited for: a look may wait for a process that has stopped, and what it has not noted as told is told again.
  return () => void stop();
}
