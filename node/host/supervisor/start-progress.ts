/** Shows the progress of a slow start or restart. A quick one shows nothing. */
import type { ProcessProgress, SupervisorProgress } from './supervisor-client.ts';

type Progress = Pick<SupervisorProgress, 'starting' | 'isRollingBack'>;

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
  getProgress: () => Progress | Promise<Progress>,
  show: (line: string) => void,
): () => void {
  let isStopped = false;
  const timer = setInterval(async () => {
    const { starting, isRollingBack } = await getProgress();
    if (isStopped || starting.length === 0) return;
    show(`${isRollingBack ? 'Restoring the previous settings. ' : ''}${formatProgress(starting)}`);
  }, INTERVAL_MS).unref();
  return () => {
    isStopped = true;
    clearInterval(timer);
  };
}
