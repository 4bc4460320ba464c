/** When backups are due, overdue and deleted. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { BackupPlanState } from '#domain/admin/backup/backup-plan.ts';
import { expiredBackups, isBackupOverdue, nextBackupAt } from '#domain/admin/backup/backup-plan.ts';

/** A time in March 2027, which starts on a Monday. */
const timeAt = (day: number, hour: number, minute = 0): number => Date.UTC(2027, 2, day, hour, minute);

const planEvery = (everyHours: number, destinationChangedAt = timeAt(1, 9)): BackupPlanState => ({
  plan: { keys: ['age1'], target: { kind: 'folder', path: '/mnt' }, everyHours, atHourUtc: 2, keepDays: 30 },
  scheduledAt: timeAt(1, 9),
  destinationChangedAt,
});
const testedBackup = (atMs: number) => ({ testedAt: atMs, triedAt: atMs });

describe('the next backup', () => {
  it('is due at the next scheduled hour', () => {
    const nextAfter = (everyHours: number) =>
      nextBackupAt(planEvery(everyHours), testedBackup(timeAt(2, 2)), 0);
    assert.equal(nextAfter(1), timeAt(2, 3));
    assert.equal(nextAfter(6), timeAt(2, 8));
    assert.equal(nextAfter(24), timeAt(3, 2));
    assert.equal(nextAfter(7 * 24), timeAt(7, 2));
  });

  it('is due immediately after the first schedule, or a change of key or target', () => {
    assert.equal(nextBackupAt(planEvery(24), { testedAt: null, triedAt: null }, 0), timeAt(1, 9));
    assert.equal(nextBackupAt(planEvery(24, timeAt(2, 10)), testedBackup(timeAt(2, 2)), 0), timeAt(2, 10));
  });

  it('is due an hour after a failure', () => {
    assert.equal(
      nextBackupAt(planEvery(24), { testedAt: timeAt(2, 2), triedAt: timeAt(3, 2) }, 0),
      timeAt(3, 3),
    );
  });

  it('backs off while backups are stored but fail their test', () => {
    const nextAfterUntested = (untestedCount: number) =>
      nextBackupAt(planEvery(24), { testedAt: timeAt(2, 2), triedAt: timeAt(9, 2), untestedCount }, 0);
    assert.equal(nextAfterUntested(1), timeAt(9, 3));
    assert.equal(nextAfterUntested(2), timeAt(9, 4));
    assert.equal(nextAfterUntested(3), timeAt(9, 6));
    assert.equal(nextAfterUntested(60), timeAt(10, 2));
  });

  it('is due soon after an erasure, once', () => {
    assert.equal(nextBackupAt(planEvery(24), testedBackup(timeAt(2, 2)), timeAt(2, 11)), timeAt(2, 11, 10));
    assert.equal(nextBackupAt(planEvery(24), testedBackup(timeAt(2, 11, 10)), timeAt(2, 11)), timeAt(3, 2));
  });

  it('is never due without a schedule', () => {
    assert.equal(nextBackupAt(planEvery(0), { testedAt: null, triedAt: null }, timeAt(2, 11)), null);
  });
});

describe('the last backup', () => {
  it('is overdue two hours after the next one was due, even if there has never been one', () => {
    assert.equal(isBackupOverdue(planEvery(24), timeAt(2, 2), timeAt(3, 4)), false);
    assert.equal(isBackupOverdue(planEvery(24), timeAt(2, 2), timeAt(3, 4, 1)), true);
    assert.equal(isBackupOverdue(planEvery(24), null, timeAt(1, 11, 1)), true);
    assert.equal(isBackupOverdue(planEvery(0), null, timeAt(30, 0)), false);
  });
});

describe('stored backups', () => {
  it('are deleted by age, except the last three', () => {
    const stored = [1, 2, 3, 4, 5].map((day) => ({ madeAtMs: timeAt(day, 2) }));
    assert.deepEqual(
      expiredBackups(stored, 3, timeAt(5, 2), () => true),
      [stored[0]],
    );
    assert.deepEqual(
      expiredBackups(stored, 3, timeAt(31, 2), () => true),
      [stored[1], stored[0]],
    );
  });

  it('that failed their test are kept only if fewer than three have passed', () => {
    const stored = [1, 2, 3, 4, 5].map((day) => ({ day, madeAtMs: timeAt(day, 2) }));
    const listExpiredDays = (...tested: number[]) =>
      expiredBackups(stored, 3, timeAt(31, 2), ({ day }) => tested.includes(day)).map(({ day }) => day);
    assert.deepEqual(listExpiredDays(1, 2, 5), [4, 3]);
    assert.deepEqual(listExpiredDays(1, 5), [3, 2]);
  });
});
