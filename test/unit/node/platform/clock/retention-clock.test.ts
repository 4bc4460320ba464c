/** The clock for retention, which ignores jumps of the system time. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, it } from 'node:test';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import { createRetentionClock, type RetentionClock } from '#node/platform/clock/retention-clock.ts';

describe('the retention clock', () => {
  let folder: string;
  let elapsedDays: number;
  let clock: RetentionClock;
  const atDay = (days: number): number => 1_900_000_000_000 + days * DAY_MS;
  const restartClock = (): RetentionClock =>
    createRetentionClock(join(folder, 'clock.json'), () => elapsedDays * DAY_MS);
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'sealgate-clock-'));
    elapsedDays = 0;
    clock = restartClock();
    assert.ok(clock.allowsDeletion(atDay(0)));
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  it('allows deletion after time has really passed, and after ordinary downtime', () => {
    elapsedDays = 500;
    assert.ok(clock.allowsDeletion(atDay(500)));
    assert.ok(restartClock().allowsDeletion(atDay(560)));
  });

  it('pauses deletion after a jump, also across a restart, until the clock is set back', () => {
    assert.ok(!clock.allowsDeletion(atDay(30)));
    assert.ok(!restartClock().allowsDeletion(atDay(31)));
    assert.ok(restartClock().allowsDeletion(atDay(1)));
  });

  it('allows deletion only three days after a start with the clock a year ahead', () => {
    assert.ok(!restartClock().allowsDeletion(atDay(365)));
    assert.ok(!restartClock().allowsDeletion(atDay(367)));
    assert.ok(restartClock().allowsDeletion(atDay(368)));
  });

  it('restarts the pause after a second jump', () => {
    assert.ok(!clock.allowsDeletion(atDay(30)));
    assert.ok(!clock.allowsDeletion(atDay(3650)));
    assert.equal(clock.pausedUntilMs(), atDay(3653));
  });
});
