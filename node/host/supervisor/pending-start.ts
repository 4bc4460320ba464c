/** Follows one process from its launch, or from a reload, until it is ready or has failed. */
import type { StartStatus } from '#node/platform/runtime/start-status.ts';
import type { ExitDetails } from './launch.ts';
import type { ProcessName } from './process-table.ts';
import type { ProcessReport } from './supervisor-link.ts';

/** One crash may be chance, such as the kernel running out of memory. */
const CRASHES_MAX = 3;
/** A process that gives up waiting for another one usually succeeds once that is ready. */
const ABANDONED_WAITS_MAX = 20;
const NO_STATUS: StartStatus = { text: '', isWaiting: false };

export class PendingStart {
  readonly name: ProcessName;
  readonly getPid: () => number | null;
  status = NO_STATUS;
  /** Increases whenever the process reports that it has advanced. */
  steps = 0;
  /** Null if it is ready, the cause for the operator if it has failed, and undefined until then. */
  problem: string | null | undefined;
  /** Remains true after a hang, because the process may still reply. */
  isAwaitingReply = true;
  readonly #outcome = Promise.withResolvers<void>();
  #lastProgress = '';
  #crashes = 0;
  #abandonedWaits = 0;
  #crashMessage: string | null = null;

  constructor(name: ProcessName, getPid: () => number | null) {
    this.name = name;
    this.getPid = getPid;
  }

  /** Resolves once `problem` is set. */
  get settled(): Promise<void> {
    return this.#outcome.promise;
  }

  fail(problem: string): void {
    this.#settle(problem);
  }

  noteReport(report: ProcessReport): void {
    if (report === 'ready' || 'problem' in report) {
      this.isAwaitingReply = false;
      this.#settle(report === 'ready' ? null : report.problem);
    } else if ('crash' in report) {
      this.#crashMessage = report.crash;
    } else {
      this.#noteStatus(report.status);
    }
  }

  noteExit({ code, signal }: ExitDetails): void {
    const cause = this.#crashMessage;
    this.#crashMessage = null;
    if (cause === null && code === 1 && this.status.isWaiting) {
      this.#abandonedWaits += 1;
      if (this.#abandonedWaits >= ABANDONED_WAITS_MAX) this.fail(`It is still ${this.status.text}.`);
      return;
    }
    this.status = NO_STATUS;
    this.#crashes += 1;
    if (this.#crashes < CRASHES_MAX) return;
    this.fail(`It crashed ${CRASHES_MAX} times while starting: ${cause ?? describeExit(code, signal)}`);
  }

  #noteStatus(status: StartStatus): void {
    this.status = status;
    if (status.isWaiting || status.text === '' || status.text === this.#lastProgress) return;
    this.#lastProgress = status.text;
    this.steps += 1;
  }

  #settle(problem: string | null): void {
    if (this.problem === undefined) this.problem = problem;
    this.#outcome.resolve();
  }
}

function describeExit(code: ExitDetails['code'], signal: ExitDetails['signal']): string {
  if (signal) return `it was killed by ${signal}`;
  return code === null ? 'it was killed' : `exit status ${code}`;
}
