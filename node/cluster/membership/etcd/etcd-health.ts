/**
 * Tracks whether the local etcd stays up, and why not. Its data is abandoned after several consecutive exits that
 * report it unusable, as happens with a copied, restored or torn data directory.
 */
import type { Log } from '#node/platform/runtime/log.ts';
import { findCorruptionMessage, lastEtcdLogLine } from './etcd-process.ts';

const STABLE_AFTER_MS = 10_000; // An etcd that panics on its data does so right after starting.
const CORRUPTION_EXITS_MAX = 2; // etcd may repair a torn write itself on the next start.

export class EtcdHealth {
  readonly #log: Log;
  #wasStarted = false;
  #startedMs = 0;
  #fault = '';
  #startError = '';
  #corruptionExits = 0;

  constructor(log: Log) {
    this.#log = log;
  }

  /** Why etcd cannot start or keeps exiting; empty if it is stable or none runs here. */
  get fault(): string {
    return this.#startError || this.#fault;
  }

  /** After a failed start, etcd's log is from an earlier run and says nothing about its data. */
  recordStartFailure({ message }: Error): void {
    this.#startError = message;
    this.#wasStarted = false;
  }

  recordStart(): void {
    this.#startError = '';
    this.#wasStarted = true;
    this.#startedMs = performance.now();
  }

  /** Call when etcd is seen running. */
  recordRunning(): void {
    this.#startError = '';
    if (this.#fault === '' || performance.now() - this.#startedMs < STABLE_AFTER_MS) return;
    this.#fault = '';
    this.#corruptionExits = 0;
    this.#log.info('etcd stays up again');
  }

  /** Call when etcd is seen not running. Takes the cause from its log, unless it was never started. */
  recordExit(folder: string): void {
    const corruption = this.#wasStarted ? findCorruptionMessage(folder) : null;
    this.#corruptionExits = corruption === null ? 0 : this.#corruptionExits + 1;
    const cause = this.#wasStarted ? (corruption ?? lastEtcdLogLine(folder)) : '';
    if (cause !== '' && cause !== this.#fault) this.#log.warn({ etcd: cause }, 'etcd has ended');
    this.#fault = cause;
  }

  /** Call when this gateway does not vote. */
  clearStartError(): void {
    this.#startError = '';
  }

  /** Whether etcd's data is unusable. */
  get isCorrupt(): boolean {
    return this.#corruptionExits >= CORRUPTION_EXITS_MAX;
  }

  /** Call after the data has been abandoned. */
  recordRebuild(): void {
    this.#corruptionExits = 0;
  }
}
