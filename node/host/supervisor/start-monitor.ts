/**
 * Waits for processes that are starting, for as long as they make progress. A start fails only for a cause that can be
 * named: a setting, a crash loop, or a hang (node/platform/runtime/progress.ts).
 */
import { describeHang, readActivity, watchProgress } from '#node/platform/runtime/progress.ts';
import type { PendingStart } from './pending-start.ts';
import { PROCESS_NAMES, type ProcessName } from './process-table.ts';
import type { SupervisedProcess } from './supervised-process.ts';
import type { FailedStart, ProcessProgress } from './supervisor-client.ts';

/** The processes that others wait for at start-up. `protect` issues the servers' certificates. */
const AWAITED_PROCESSES: readonly ProcessName[] = ['ledger', 'hsm', 'keys', 'protect'];

const isPending = ({ problem }: PendingStart): boolean => problem === undefined;
const isReady = ({ problem }: PendingStart): boolean => problem === null;

export class StartMonitor {
  readonly #processes: ReadonlyMap<ProcessName, Pick<SupervisedProcess, 'getPid'>>;
  readonly #starts = new Map<ProcessName, PendingStart>();

  constructor(processes: ReadonlyMap<ProcessName, Pick<SupervisedProcess, 'getPid'>>) {
    this.#processes = processes;
  }

  /** The processes that are being waited for. */
  listProgress(): ProcessProgress[] {
    return PROCESS_NAMES.flatMap((name) => {
      const start = this.#starts.get(name);
      return start && isPending(start) ? [{ name, status: start.status.text }] : [];
    });
  }

  /** Resolves with the failures once every process is ready or has failed, or at the first failure with `failFast`. */
  async waitFor(starts: readonly PendingStart[], { failFast = false } = {}): Promise<FailedStart[]> {
    for (const start of starts) this.#starts.set(start.name, start);
    const stops = starts.map((start) => this.#watch(start));
    const listFailed = (): FailedStart[] =>
      starts.flatMap(({ name, problem }) => (problem ? [{ name, problem }] : []));
    while (starts.some(isPending) && !(failFast && listFailed().length > 0))
      await Promise.race(starts.filter(isPending).map(({ settled }) => settled));
    for (const stop of stops) stop();
    for (const start of starts) if (this.#starts.get(start.name) === start) this.#starts.delete(start.name);
    return listFailed();
  }

  /** A process that waits for others is making progress as long as they are. */
  #watch(start: PendingStart): () => void {
    const awaited = AWAITED_PROCESSES.filter(
      (name) => PROCESS_NAMES.indexOf(name) < PROCESS_NAMES.indexOf(start.name),
    );
    const listAwaited = (): ProcessName[] => (start.status.isWaiting ? awaited : []);
    const countSteps = (): number =>
      listAwaited().reduce((sum, name) => sum + (this.#starts.get(name)?.steps ?? 0), start.steps);
    let steps = 0;
    return watchProgress({
      getActivity: () =>
        readActivity(start.getPid(), ...listAwaited().map((name) => this.#processes.get(name)?.getPid())),
      hasAdvanced: () => {
        this.#failIfBlocked(start, listAwaited());
        const previous = steps;
        steps = Math.max(steps, countSteps());
        return steps > previous;
      },
      onHang(hang) {
        const { text } = start.status;
        start.fail(`It ${describeHang(hang)}${text === '' ? '' : ` (${text})`}.`);
      },
    });
  }

  /** Fails `start` if the first of the `awaited` processes that is not ready has failed. */
  #failIfBlocked(start: PendingStart, awaited: readonly ProcessName[]): void {
    const blocker = awaited
      .map((name) => this.#starts.get(name))
      .find((other) => other !== undefined && !isReady(other));
    if (blocker?.problem) start.fail(`It is ${start.status.text}, and ${blocker.name} has failed to start.`);
  }
}
