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

  it('accepts time that has passed, and ordinary downtime', () => {
    elapsedDays = 500;
    assert.ok(clock.allowsDeletion(atDay(500)));
    assert.ok(restartClock().allowsDeletion(atDay(560)));
  });

  it('pauses after a jump, also across a restart, until the clock is set back', () => {
    assert.ok(!clock.allowsDeletion(atDay(30)));
    assert.ok(!restartClock().allowsDeletion(atDay(31)));
    assert.ok(restartClock().allowsDeletion(atDay(1)));
  });

  it('accepts a start in another year only after three days', () => {
    assert.ok(!restartClock().allowsDeletion(atDay(365)));
    assert.ok(!restartClock().allowsDeletion(atDay(367)));
    assert.ok(restartClock().allowsDeletion(atDay(368)));
  });

  it('does not take a second jump for the end of the pause', () => {
    assert.ok(!clock.allowsDeletion(atDay(30)));
    assert.ok(!clock.allowsDeletion(atDay(3650)));
    assert.equal(clock.pausedUntilMs(), atDay(3653));
  });
});
