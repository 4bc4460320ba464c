/**
 * Chooses the worker for a job. Pure.
 *
 * A large message occupies its thread for tens or hundreds of milliseconds at a stretch, so small and large ones do not
 * share a worker. The first worker takes only small messages and the last only large ones, so neither kind can starve.
 * The others take either kind when they are idle. If there are too few cores for that, the last also takes small messages
 * while no large one needs it.
 */

/** In a fast worker, this many small messages count as one large one. */
const SMALL_PER_LARGE = 4;
/** A worker counts as fast for this long after a fast job. */
const RECENT_MS = 200;

/** A job is counted as soon as it is assigned, slightly before it starts. */
export interface WorkerLoad {
  small: number;
  large: number;
  /** When its last job ended, if that job was fast. */
  lastFastJobAtMs: number;
}

interface PlacementOptions {
  readonly isSmall: boolean;
  /** The most workers that small messages use. By default, all but the last. */
  readonly smallWorkersMax?: number;
  /** The limit for large messages, and for all messages in a worker that is not fast. */
  readonly perWorkerMax: number;
  readonly nowMs: number;
}

/**
 * Returns the worker's index, or null if the job has to wait.
 *
 * Small messages are grouped in a worker that is finishing jobs quickly, because batching makes each much cheaper
 * (node/platform/runtime/batch.ts). All others go to the least loaded worker. Speed matters because a small message can
 * be expensive too, such as PDFs for many recipients, and timeouts keep running in a shared worker.
 *
 * A null entry in `workers` has not been started, and is chosen only if no other worker is idle.
 */
export function chooseWorker(
  workers: readonly (WorkerLoad | null)[],
  { isSmall, smallWorkersMax = workers.length - 1, perWorkerMax, nowMs }: PlacementOptions,
): number | null {
  const isFast = (worker?: WorkerLoad | null): boolean =>
    worker?.large === 0 && nowMs - worker.lastFastJobAtMs < RECENT_MS;

  function leastLoaded(indices: readonly number[]): number | null {
    let best: number | null = null;
    let lowestLoad = perWorkerMax;
    for (const index of indices) {
      const worker = workers[index];
      const load = worker ? (worker.large + worker.small) / (isFast(worker) ? SMALL_PER_LARGE : 1) : 0;
      const canJoinBatch = isSmall && isFast(worker) && load < perWorkerMax;
      if (worker && (load === 0 || canJoinBatch)) return index;
      if (load < lowestLoad) {
        best = index;
        lowestLoad = load;
      }
    }
    return best;
  }

  const indices = [...workers.keys()];
  const takesLarge = (index: number): boolean =>
    index === workers.length - 1 || (index > 0 && !workers[index]?.small);
  if (!isSmall) return leastLoaded(indices.filter(takesLarge).reverse());
  const allowed = indices.slice(0, smallWorkersMax);
  const withoutLarge = allowed.filter((index) => !workers[index]?.large);
  // If those are full and making no progress, waiting for them could take longer than sharing with large messages.
  const isProgressing = withoutLarge.some((index) => isFast(workers[index]));
  return leastLoaded(withoutLarge) ?? (isProgressing ? null : leastLoaded(allowed));
}
