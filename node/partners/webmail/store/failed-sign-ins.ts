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

export function openFailedSignIns(path: string): FailedSignIns {
  let { failures, right } = readFailures(path);
  let timer: NodeJS.Timeout | undefined;
  const runId = randomBytes(8).toString('hex');
  /** Local events only, not replicated ones. The oldest `dropped` entries have been discarded. */
  const localEvents: Partial<Failures>[] = [];
  let dropped = 0;
  const recordLocalEvent = (event: Partial<Failures>): void => {
    if (localEvents.push(event) <= FAILURES_MAX) return;
    localEvents.shift();
    dropped += 1;
  };
  const write = (): void => {
    clearTimeout(timer);
    timer = undefined;
    writeDurable(path, JSON.stringify({ failures, right }));
  };
  const scheduleWrite = (): void => {
    timer ??= setTimeout(write, WRITE_AFTER_MS);
  };
  /** Drops old entries, and future ones too, so that setting the clock back locks nobody out. */
  const prune = (nowMs: number): void => {
    const isRecent = (eventAtMs: number): boolean =>
      nowMs - eventAtMs < FORGET_AFTER_MS && eventAtMs <= nowMs + WRITE_AFTER_MS;
    right = Object.fromEntries(
      Object.entries(right)
        .filter(([, eventAtMs]) => isRecent(eventAtMs))
        .slice(-FAILURES_MAX),
    );
    failures = failures
      .filter(([eventAtMs, account]) => isRecent(eventAtMs) && eventAtMs > (right[account] ?? 0))
      .slice(-FAILURES_MAX);
  };
  const computeDelay = (
    column: typeof ACCOUNT_COLUMN | typeof NETWORK_COLUMN,
    name: string,
    { freeAttempts, delayMsMax }: typeof ACCOUNT_LIMITS,
    nowMs: number,
  ): number => {
    const matching = failures.filter((failure) => failure[column] === name);
    const last = matching.at(-1)?.[0] ?? 0;
    const excess = matching.length - freeAttempts;
    return excess < 0 ? 0 : last + Math.min(DELAY_FIRST_MS * 2 ** excess, delayMsMax) - nowMs;
  };
  const recordFailure = (account: string, network: string, nowMs: number): void => {
    const failure: Failures['failures'][number] = [nowMs, account, network];
    failures = [...failures, failure].slice(-FAILURES_MAX);
    recordLocalEvent({ failures: [failure] });
    scheduleWrite();
  };
  return {
    beginAttempt(account, network, nowMs, related = []) {
      prune(nowMs);
      const waitMs = Math.max(
        ...[account, ...related].map((name) => computeDelay(ACCOUNT_COLUMN, name, ACCOUNT_LIMITS, nowMs)),
        computeDelay(NETWORK_COLUMN, network, NETWORK_LIMITS, nowMs),
      );
      if (waitMs > 0) return waitMs;
      recordFailure(account, network, nowMs);
      return 0;
    },
    recordFailure,
    withdrawAttempt(account, network, atMs) {
      const attempt = failures.find((failure) => String(failure) === String([atMs, account, network]));
      if (!attempt) return;
      failures = failures.filter((failure) => failure !== attempt);
      const event = localEvents.findLast((candidate) => candidate.failures?.[0] === attempt);
      if (event) event.failures = [];
      scheduleWrite();
    },
    recordSuccess(account, nowMs) {
      right[account] = nowMs;
      recordLocalEvent({ right: { [account]: nowMs } });
      prune(nowMs);
      scheduleWrite();
    },
    listSince(cursor) {
      const mark = `${runId} ${dropped + localEvents.length}`;
      const [cursorRunId, cursorPosition] = cursor.split(' ');
      const from = Number(cursorPosition) - dropped;
      if (cursorRunId !== runId || !(from >= 0)) return { failures, right, mark };
      const added = localEvents.slice(from);
      return {
        failures: added.flatMap((event) => event.failures ?? []),
        right: Object.assign({}, ...added.map((event) => event.right)),
        mark,
      };
    },
    merge(other, nowMs) {
      const existing = new Set(failures.map(String));
      const added = other.failures.filter((failure) => !existing.has(String(failure)));
      const newer = Object.entries(other.right).filter(
        ([account, eventAtMs]) => eventAtMs > (right[account] ?? 0),
      );
      if (added.length === 0 && newer.length === 0) return;
      failures = [...failures, ...added].sort(([a], [b]) => a - b);
      right = { ...right, ...Object.fromEntries(newer) };
      prune(nowMs);
      scheduleWrite();
    },
    close: () => {
      if (timer) write();
    },
  };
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
