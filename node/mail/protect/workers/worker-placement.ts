/**
 * Which worker a mail goes to. Pure.
 *
 * Small mails stay together in a worker that gets through them quickly: there they take each step together, which costs each far less
 * (node/platform/runtime/batch.ts). All others go where there is least to do. A small mail can be much work, too, as one to many recipients
 * of a PDF is, and the time of a mail runs while it shares its worker.
 */

const SMALL_PER_LARGE = 4;
/** A worker full of ordinary mails is through with each in a fraction of it. */
export const QUICK_MS_MAX = 1000;
const LATELY_MS = 200;

/** Places are counted at once: a job is entered a moment after it got its own. */
export interface WorkerLoad {
  small: number;
  large: number;
  /** When its last job ended, if that had taken QUICK_MS_MAX at most. */
  quickAtMs: number;
}

interface Wanted {
  readonly isSmall: boolean;
  /** Of large mails, and of all in a worker that is not quick. */
  readonly perWorkerMax: number;
  readonly nowMs: number;
}

/** Its number; null: all are full. Null among the `workers`: not started, which it is only when no other one is idle. */
export function choosePlace(
  workers: readonly (WorkerLoad | null)[],
  { isSmall, perWorkerMax, nowMs }: Wanted,
): number | null {
  let best: number | null = null;
  let least = perWorkerMax;
  for (const [at, worker] of workers.entries()) {
    const isQuick = worker?.large === 0 && nowMs - worker.quickAtMs < LATELY_MS;
    const load = worker === null ? 0 : (worker.large + worker.small) / (isQuick ? SMALL_PER_LARGE : 1);
    if (worker !== null && (load === 0 || (isSmall && isQuick && load < perWorkerMax))) return at;
    if (load < least) [best, least] = [at, load];
  }
  return best;
}
