/**
 * Which worker a mail goes to. Pure.
 *
 * Small mails stay together as long as their worker keeps up: there they take each step together, which costs each far less
 * (node/process/in-turns.ts). Large mails, and all that would wait behind a slow one, go where there is least to do.
 */

const SMALL_PER_LARGE = 4;
const SILENT_MS_MAX = 50; // A worker full of small mails is heard of sooner.

/** Places are counted at once: a job is entered a moment after it got its own. */
export interface WorkerLoad {
  small: number;
  large: number;
  /** Of its last message, or of its first job after a rest. */
  heardAtMs: number;
}

interface Wanted {
  readonly isSmall: boolean;
  /** Of large mails. */
  readonly perWorkerMax: number;
  readonly nowMs: number;
}

const loadOf = (worker: WorkerLoad | null): number =>
  worker === null ? 0 : worker.large + worker.small / SMALL_PER_LARGE;

/** Its number; null: all are full. Null among the `workers`: not started, which it is only when no other one is idle. */
export function choosePlace(
  workers: readonly (WorkerLoad | null)[],
  { isSmall, perWorkerMax, nowMs }: Wanted,
): number | null {
  let best: number | null = null;
  for (const [at, worker] of workers.entries()) {
    const load = loadOf(worker);
    if (load >= perWorkerMax) continue;
    const keepsUp = worker?.large === 0 && (load === 0 || nowMs - worker.heardAtMs < SILENT_MS_MAX);
    if (isSmall ? keepsUp : worker !== null && load === 0) return at;
    if (best === null || load < loadOf(workers[best] ?? null)) best = at;
  }
  return best;
}
