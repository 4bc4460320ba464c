/**
 * Whether the own etcd stays up after its starts, why not, and when its data are to be given up: several ends in a row that
 * say they cannot be used, as of a folder that was copied, restored or torn.
 */
import type { Log } from '#node/platform/runtime/log.ts';
import { brokenData, lastLogLines } from './etcd-process.ts';

const STAYS_MS = 10_000; // One that panics over its data does so within moments of its start.
const BROKEN_ENDS = 2; // What was torn once may be mended by etcd's own start.

export class EtcdHealth {
  readonly #log: Log;
  #wasStarted = false;
  #startedMs = 0;
  #fault = '';
  #brokenEnds = 0;

  constructor(log: Log) {
    this.#log = log;
  }

  /** Why it does not stay up; empty: it does, or none runs here. */
  get fault(): string {
    return this.#fault;
  }

  started(): void {
    this.#wasStarted = true;
    this.#startedMs = performance.now();
  }

  /** Seen running. */
  runs(): void {
    if (this.#fault === '' || performance.now() - this.#startedMs < STAYS_MS) return;
    this.#fault = '';
    this.#brokenEnds = 0;
    this.#log.info('etcd stays up again');
  }

  /** Seen not running: what is in its way stands in what it wrote last. Nothing is known of one that never was started. */
  ended(folder: string): void {
    const broken = this.#wasStarted ? brokenData(folder) : null;
    this.#brokenEnds = broken === null ? 0 : this.#brokenEnds + 1;
    const words = this.#wasStarted ? (broken ?? lastLogLines(folder)) : '';
    if (words !== '' && words !== this.#fault) this.#log.warn({ etcd: words }, 'etcd has ended');
    this.#fault = words;
  }

  /** Its data are of no use to it. */
  get isBroken(): boolean {
    return this.#brokenEnds >= BROKEN_ENDS;
  }

  /** They were given up. */
  rebuilt(): void {
    this.#brokenEnds = 0;
  }
}
