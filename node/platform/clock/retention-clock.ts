/**
 * Guards retention against a wrong clock. Deletion cannot be undone, so after a large jump ahead it pauses
 * until the clock has been set back, or has kept its new time for PAUSE_MS. The state is saved, to outlast a restart.
 */
import { z } from 'zod';
import { DAY_MS, HOUR_MS } from '#domain/kernel/time-units.ts';
import { replaceFile } from '#node/platform/files/atomic/replace-file.ts';
import { FILE_MODE } from '#node/platform/files/modes.ts';
import { readJsonFile } from '#node/platform/files/read-if-exists.ts';

const STEP_MS_MAX = DAY_MS; // Allows for a corrected time zone, or a machine that was suspended overnight.
const DOWNTIME_MS_MAX = 180 * DAY_MS; // Downtime looks like a jump. Beyond this, a wrong clock is more likely.
const PAUSE_MS = 3 * DAY_MS; // Outlasts a weekend.
const SAVE_INTERVAL_MS = 7 * DAY_MS; // Rarely, so that the disk of an idle gateway can rest.

const stateSchema = z.object({ trustedMs: z.number(), jumpedToMs: z.number().nullable() });

type SavedState = z.infer<typeof stateSchema>;

export class RetentionClock {
  readonly #path: string;
  readonly #elapsedMs: () => number;
  #saved: SavedState | null;
  #trustedMs: number | null;
  #jumpedToMs: number | null;
  /** The monotonic time of `#trustedMs`; null if that is from before the start. */
  #trustedElapsedMs: number | null = null;

  constructor(path: string, elapsedMs: () => number) {
    this.#path = path;
    this.#elapsedMs = elapsedMs;
    this.#saved = readJsonFile(path, stateSchema);
    this.#trustedMs = this.#saved?.trustedMs ?? null;
    this.#jumpedToMs = this.#saved?.jumpedToMs ?? null;
  }

  /** Whether data may be deleted on the assumption that it is now `nowMs`. Call it regularly. */
  allowsDeletion(nowMs: number): boolean {
    this.#jumpedToMs = this.#findCurrentJump(nowMs);
    if (this.#jumpedToMs === null) {
      this.#trustedMs = nowMs;
      this.#trustedElapsedMs = this.#elapsedMs();
    }
    this.#save({ trustedMs: this.#trustedMs ?? nowMs, jumpedToMs: this.#jumpedToMs });
    return this.#jumpedToMs === null;
  }

  /** When deletion resumes, or null if it is not paused. */
  pausedUntilMs(): number | null {
    return this.#jumpedToMs === null ? null : this.#jumpedToMs + PAUSE_MS;
  }

  /** The time that the clock jumped to, if that still pauses deletion. */
  #findCurrentJump(nowMs: number): number | null {
    if (this.#jumpedToMs !== null) {
      const sinceJumpMs = nowMs - this.#jumpedToMs;
      const wasClockSetAgain = sinceJumpMs < -HOUR_MS || sinceJumpMs > DOWNTIME_MS_MAX;
      if (!wasClockSetAgain) return sinceJumpMs >= PAUSE_MS ? null : this.#jumpedToMs;
    }
    return this.#isJump(nowMs) ? nowMs : null;
  }

  #isJump(nowMs: number): boolean {
    if (this.#trustedMs === null) return false;
    const advanceMs = nowMs - this.#trustedMs;
    if (this.#trustedElapsedMs === null) return advanceMs > DOWNTIME_MS_MAX;
    return advanceMs > this.#elapsedMs() - this.#trustedElapsedMs + STEP_MS_MAX;
  }

  #save(state: SavedState): void {
    const saved = this.#saved;
    const isUpToDate =
      saved?.jumpedToMs === state.jumpedToMs &&
      Math.abs(state.trustedMs - saved.trustedMs) < SAVE_INTERVAL_MS;
    if (isUpToDate) return;
    try {
      replaceFile(this.#path, JSON.stringify(state), FILE_MODE);
      this.#saved = state;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOSPC') throw error; // Expiry frees space.
    }
  }
}

export function createRetentionClock(
  path: string,
  elapsedMs = (): number => performance.now(),
): RetentionClock {
  return new RetentionClock(path, elapsedMs);
}
