/** Points in the history of the event log, for `--at` and the audit commands. */
import { PointInTimeError, parsePointInTime } from '#node/admin/audit/point-in-time.ts';
import type { Api } from '#node/admin/client/api.ts';
import { UsageError } from './command.ts';
import { formatTime } from './output.ts';
import { parseTime, valueType } from './values.ts';

export const pointInTimeValue = valueType('TIME|POSITION', (text) => {
  const atMs = parseTime(text);
  try {
    return atMs === null ? parsePointInTime(text) : { atMs };
  } catch (error) {
    if (!(error instanceof PointInTimeError)) throw error;
    throw new UsageError(`${text} is neither a position nor a time such as 2026-11-23T20:00:00Z`);
  }
});

/** Waits until the gateway has replayed the log up to `at`, and returns its time. Progress goes to standard error. */
export async function replayTo(api: Api, at: string): Promise<number> {
  for (;;) {
    const result = await api.audit.moment.query({ at });
    if (result.state === 'ready') {
      console.error(`As of ${formatTime(result.atMs)} UTC, log position ${result.position}:`);
      return result.atMs;
    }
    if (result.total > 0) console.error(`reading the log: ${result.done} of at most ${result.total} events`);
  }
}
