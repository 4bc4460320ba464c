/** Shows the progress of a slow start or restart. A quick one shows nothing. */
import type { ProcessProgress } from './supervisor-client.ts';

const INTERVAL_MS = 10_000;

/** Such as "Starting ledger (copied 10 of 90 events); keys, web (waiting for the event log)". */
export function formatProgress(processes: readonly ProcessProgress[]): string {
  const groups = [...Map.groupBy(processes, ({ status }) => status)].map(([status, group]) => {
    const names = group.map(({ name }) => name).join(', ');
    return status === '' ? names : `${names} (${status})`;
  });
  return `Starting ${groups.join('; ')}`;
}

/** Calls `show` every ten seconds while a process is starting. Returns a function that stops it. */
export function followProgress(
  listProgress: () => readonly ProcessProgress[] | Promise<readonly ProcessProgress[]>,
  show: (line: string) => void,
): () => void {
  let isStopped = false;
  const timer = setInterval(async () => {
    const processes = await listProgress();
    if (!isStopped && processes.length > 0) show(formatProgress(processes));
  }, INTERVAL_MS).unref();
  return () => {
    isStopped = true;
    clearInterval(timer);
  };
}
