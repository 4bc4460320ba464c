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

export interface RetentionClock {
  /** Whether data may be deleted on the assumption that it is now `nowMs`. Call it regularly. */
  allowsDeletion(nowMs: number): boolean;
  /** When deletion resumes, or null if it is not paused. */
  pausedUntilMs(): number | null;
}

export function createRetentionClock(
  path: string,
  elapsedMs = (): number => performance.now(),
): RetentionClock {
  let saved = readJsonFile(path, stateSchema);
  let trustedMs = saved?.trustedMs ?? null;
  let jumpedToMs = saved?.jumpedToMs ?? null;
  /** The monotonic time of `trustedMs`; null if that is from before the start. */
  let trustedElapsedMs: number | null = null;

  function isJump(nowMs: number): boolean {
    if (trustedMs === null) return false;
    if (trustedElapsedMs === null) return nowMs - trustedMs > DOWNTIME_MS_MAX;
    return nowMs - trustedMs > elapsedMs() - trustedElapsedMs + STEP_MS_MAX;
  }

  function save(state: z.infer<typeof stateSchema>): void {
    if (
      saved?.jumpedToMs === state.jumpedToMs &&
      Math.abs(state.trustedMs - saved.trustedMs) < SAVE_INTERVAL_MS
    )
      return;
    try {
      replaceFile(path, JSON.stringify(state), FILE_MODE);
      saved = state;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOSPC') throw error; // Expiry frees space.
    }
  }

  return {
    allowsDeletion(nowMs) {
      const sinceJumpMs = nowMs - (jumpedToMs ?? nowMs);
      const wasClockSetAgain = sinceJumpMs < -HOUR_MS || sinceJumpMs > DOWNTIME_MS_MAX;
      if (jumpedToMs === null || wasClockSetAgain) jumpedToMs = isJump(nowMs) ? nowMs : null;
      else if (sinceJumpMs >= PAUSE_MS) jumpedToMs = null;
      if (jumpedToMs === null) {
        trustedMs = nowMs;
        trustedElapsedMs = elapsedMs();
      }
      save({ trustedMs: trustedMs ?? nowMs, jumpedToMs });
      return jumpedToMs === null;
    },
    pausedUntilMs: () => (jumpedToMs === null ? null : jumpedToMs + PAUSE_MS),
  };
}
