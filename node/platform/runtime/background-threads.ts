import { availableParallelism } from 'node:os';

/** Node's default, whatever the number of cores. */
const THREADS_MAX = 4;

/**
 * The Node.js option for the number of threads in which V8 compiles and collects garbage. Each compilation takes up to
 * 20 MB, which malloc keeps, so a process gets no more of them than can run beside its own work.
 */
export const backgroundThreadsOption = (): string =>
  `--v8-pool-size=${Math.min(THREADS_MAX, Math.ceil(availableParallelism() / 2))}`;
