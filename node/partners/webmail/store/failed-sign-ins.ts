/**
 * Tracks failed sign-ins and the resulting delay, per account and per network. The counts survive a restart and are
 * shared between two replicating servers.
 *
 * An attempt is counted before its password is checked, so concurrent attempts gain nothing. A success clears only its
 * own account's failures, so signing in to one account earns no guesses at others. Nonexistent accounts are treated
 * like real ones. Accounts and networks are identified by digests.
 */
import { randomBytes } from 'node:crypto';
import { z } from 'zod';
import { DAY_MS, MINUTE_MS } from '#domain/kernel/time-units.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';

const DELAY_FIRST_MS = 2_000;
const FORGET_AFTER_MS = DAY_MS;
const FAILURES_MAX = 20_000; // About 3 MB; the oldest are dropped first.
const WRITE_AFTER_MS = 500;

/** The first few failures cause no delay, to allow for typing errors. A delay over five minutes would let anyone lock the owner out. */
const ACCOUNT_LIMITS = { freeAttempts: 5, delayMsMax: 5 * MINUTE_MS };
/** A whole office or mobile network may share one address. */
const NETWORK_LIMITS = { freeAttempts: 20, delayMsMax: 30 * MINUTE_MS };

const atMs = z.number().nonnegative();
const digest = z.string().regex(/^[\w-]{1,64}$/);

export const failuresSchema = z.object({
  failures: z.array(z.tuple([atMs, digest, digest])).max(FAILURES_MAX),
  /** The last successful sign-in of each account. */
  right: z.record(digest, atMs),
});

const ACCOUNT_COLUMN = 1;
const NETWORK_COLUMN = 2;

/** Each failure is [time, account, network]. */
export type Failures = z.infer<typeof failuresSchema>;

/** This server's events since an earlier response. */
export interface NewFailures extends Failures {
  /** The cursor for the next call. */
  readonly mark: string;
}

export interface FailedSignIns {
  /**
   * Returns the milliseconds to wait. If that is 0, the attempt is counted as failed. The failures of `related` accounts
   * delay it too.
   */
  beginAttempt(account: string, network: string, nowMs: number, related?: readonly string[]): number;
  /** Counts a failure unconditionally, as for a wrong second-factor code. */
  recordFailure(account: string, network: string, nowMs: number): void;
  /** Takes back the attempt made at `atMs`, which could not be checked. A server that has already copied it keeps it. */
  withdrawAttempt(account: string, network: string, atMs: number): void;
  recordSuccess(account: string, nowMs: number): void;
  /** For replication. Returns everything if the cursor is empty or too old. */
  listSince(cursor: string): NewFailures;
  merge(other: Failures, nowMs: number): void;
  /** Flushes pending changes. */
  close(): void;
}

export const openFailedSignIns = (path: string): FailedSignIns => new FailureLog(path);

class FailureLog implements FailedSignIns {
  readonly #path: string;
  readonly #runId = randomBytes(8).toString('hex');
  #failures: Failures['failures'];
  #lastSuccessMs: Failures['right'];
  /** Local events only, not replicated ones. The oldest `#droppedCount` entries have been discarded. */
  readonly #localEvents: Partial<Failures>[] = [];
  #droppedCount = 0;
  #writeTimer: NodeJS.Timeout | undefined;

  constructor(path: string) {
    const { failures, right } = readFailures(path);
    this.#path = path;
    this.#failures = failures;
    this.#lastSuccessMs = right;
  }

  beginAttempt(account: string, network: string, nowMs: number, related: readonly string[] = []): number {
    this.#prune(nowMs);
    const waitMs = Math.max(
      ...[account, ...related].map((name) => this.#computeDelay(ACCOUNT_COLUMN, name, ACCOUNT_LIMITS, nowMs)),
      this.#computeDelay(NETWORK_COLUMN, network, NETWORK_LIMITS, nowMs),
    );
    if (waitMs > 0) return waitMs;
    this.recordFailure(account, network, nowMs);
    return 0;
  }

  recordFailure(account: string, network: string, nowMs: number): void {
    const failure: Failures['failures'][number] = [nowMs, account, network];
    this.#failures = [...this.#failures, failure].slice(-FAILURES_MAX);
    this.#recordLocalEvent({ failures: [failure] });
    this.#scheduleWrite();
  }

  withdrawAttempt(account: string, network: string, atMs: number): void {
    const attempt = this.#failures.find((failure) => String(failure) === String([atMs, account, network]));
    if (!attempt) return;
    this.#failures = this.#failures.filter((failure) => failure !== attempt);
    const event = this.#localEvents.findLast((candidate) => candidate.failures?.[0] === attempt);
    if (event) event.failures = [];
    this.#scheduleWrite();
  }

  recordSuccess(account: string, nowMs: number): void {
    this.#lastSuccessMs[account] = nowMs;
    this.#recordLocalEvent({ right: { [account]: nowMs } });
    this.#prune(nowMs);
    this.#scheduleWrite();
  }

  listSince(cursor: string): NewFailures {
    const mark = `${this.#runId} ${this.#droppedCount + this.#localEvents.length}`;
    const [cursorRunId, cursorPosition] = cursor.split(' ');
    const from = Number(cursorPosition) - this.#droppedCount;
    if (cursorRunId !== this.#runId || !(from >= 0)) return { ...this.#snapshot(), mark };
    const added = this.#localEvents.slice(from);
    return {
      failures: added.flatMap((event) => event.failures ?? []),
      right: Object.assign({}, ...added.map((event) => event.right)),
      mark,
    };
  }

  merge(other: Failures, nowMs: number): void {
    const existing = new Set(this.#failures.map(String));
    const added = other.failures.filter((failure) => !existing.has(String(failure)));
    const newer = Object.entries(other.right).filter(
      ([account, eventAtMs]) => eventAtMs > (this.#lastSuccessMs[account] ?? 0),
    );
    if (added.length === 0 && newer.length === 0) return;
    this.#failures = [...this.#failures, ...added].sort(([a], [b]) => a - b);
    this.#lastSuccessMs = { ...this.#lastSuccessMs, ...Object.fromEntries(newer) };
    this.#prune(nowMs);
    this.#scheduleWrite();
  }

  close(): void {
    if (this.#writeTimer) this.#write();
  }

  #computeDelay(
    column: typeof ACCOUNT_COLUMN | typeof NETWORK_COLUMN,
    name: string,
    { freeAttempts, delayMsMax }: typeof ACCOUNT_LIMITS,
    nowMs: number,
  ): number {
    const matching = this.#failures.filter((failure) => failure[column] === name);
    const last = matching.at(-1)?.[0] ?? 0;
    const excess = matching.length - freeAttempts;
    return excess < 0 ? 0 : last + Math.min(DELAY_FIRST_MS * 2 ** excess, delayMsMax) - nowMs;
  }

  /** Drops old entries, and future ones too, so that setting the clock back locks nobody out. */
  #prune(nowMs: number): void {
    const isRecent = (eventAtMs: number): boolean =>
      nowMs - eventAtMs < FORGET_AFTER_MS && eventAtMs <= nowMs + WRITE_AFTER_MS;
    this.#lastSuccessMs = Object.fromEntries(
      Object.entries(this.#lastSuccessMs)
        .filter(([, eventAtMs]) => isRecent(eventAtMs))
        .slice(-FAILURES_MAX),
    );
    this.#failures = this.#failures
      .filter(
        ([eventAtMs, account]) => isRecent(eventAtMs) && eventAtMs > (this.#lastSuccessMs[account] ?? 0),
      )
      .slice(-FAILURES_MAX);
  }

  #recordLocalEvent(event: Partial<Failures>): void {
    if (this.#localEvents.push(event) <= FAILURES_MAX) return;
    this.#localEvents.shift();
    this.#droppedCount += 1;
  }

  #snapshot(): Failures {
    return { failures: this.#failures, right: this.#lastSuccessMs };
  }

  #scheduleWrite(): void {
    this.#writeTimer ??= setTimeout(() => this.#write(), WRITE_AFTER_MS);
  }

  #write(): void {
    clearTimeout(this.#writeTimer);
    this.#writeTimer = undefined;
    writeDurable(this.#path, JSON.stringify(this.#snapshot()));
  }
}

/** A damaged file locks nobody out. */
function readFailures(path: string): Failures {
  try {
    const text = readTextIfExists(path);
    if (text) return failuresSchema.parse(JSON.parse(text));
  } catch {
    // Start again with no failures.
  }
  return { failures: [], right: {} };
}
