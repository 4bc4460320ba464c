/** When backups are due, overdue and deleted. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { BackupPlanState } from '#domain/admin/backup/backup-plan.ts';
import { expiredBackups, isBackupOverdue, nextBackupAt } from '#domain/admin/backup/backup-plan.ts';

/** A time in March 2027, which starts on a Monday. */
const at = (day: number, hour: number, minute = 0): number => Date.UTC(2027, 2, day, hour, minute);

const every = (everyHours: number, destinationChangedAt = at(1, 9)): BackupPlanState => ({
  plan: { keys: ['age1'], target: { kind: 'folder', path: '/mnt' }, everyHours, atHourUtc: 2, keepDays: 30 },
  scheduledAt: at(1, 9),
  destinationChangedAt,
});
const good = (atMs: number) => ({ testedAt: atMs, triedAt: atMs });

describe('the next backup', () => {
  it('is due at the next scheduled hour', () => {
    const next = [1, 6, 24, 168].map((hours) => nextBackupAt(every(hours), good(at(2, 2)), 0));
    assert.deepEqual(next, [at(2, 3), at(2, 8), at(3, 2), at(7, 2)]);
  });

  it('is due immediately after the first schedule, or a change of key or target', () => {
    assert.equal(nextBackupAt(every(24), { testedAt: null, triedAt: null }, 0), at(1, 9));
    assert.equal(nextBackupAt(every(24, at(2, 10)), good(at(2, 2)), 0), at(2, 10));
  });

  it('is due an hour after a failure', () => {
    assert.equal(nextBackupAt(every(24), { testedAt: at(2, 2), triedAt: at(3, 2) }, 0), at(3, 3));
  });

  it('backs off while backups are stored but fail their test', () => {
    const after = (untestedCount: number) =>
      nextBackupAt(every(24), { testedAt: at(2, 2), triedAt: at(9, 2), untestedCount }, 0);
    assert.deepEqual([1, 2, 3, 60].map(after), [at(9, 3), at(9, 4), at(9, 6), at(10, 2)]);
  });

  it('is due soon after an erasure, once', () => {
    assert.equal(nextBackupAt(every(24), good(at(2, 2)), at(2, 11)), at(2, 11, 10));
    assert.equal(nextBackupAt(every(24), good(at(2, 11, 10)), at(2, 11)), at(3, 2));
  });

  it('is never due without a schedule', () => {
    assert.equal(nextBackupAt(every(0), { testedAt: null, triedAt: null }, at(2, 11)), null);
  });
});

describe('the last backup', () => {
  it('is overdue two hours after the next one was due, even if there has never been one', () => {
    assert.equal(isBackupOverdue(every(24), at(2, 2), at(3, 4)), false);
    assert.equal(isBackupOverdue(every(24), at(2, 2), at(3, 4, 1)), true);
    assert.equal(isBackupOverdue(every(24), null, at(1, 11, 1)), true);
    assert.equal(isBackupOverdue(every(0), null, at(30, 0)), false);
  });
});

describe('stored backups', () => {
  it('are deleted by age, except the last three', () => {
    const stored = [1, 2, 3, 4, 5].map((day) => ({ madeAtMs: at(day, 2) }));
    assert.deepEqual(
      expiredBackups(stored, 3, at(5, 2), () => true),
      [stored[0]],
    );
    assert.deepEqual(
      expiredBackups(stored, 3, at(31, 2), () => true),
      [stored[1], stored[0]],
    );
  });

  it('count towards the last three without a passed test only if there are too few others', () => {
    const stored = [1, 2, 3, 4, 5].map((day) => ({ day, madeAtMs: at(day, 2) }));
    const removed = (...tested: number[]) =>
      expiredBackups(stored, 3, at(31, 2), ({ day }) => tested.includes(day)).map(({ day }) => day);
    assert.deepEqual(removed(1, 2, 5), [4, 3]);
    assert.deepEqual(removed(1, 5), [3, 2]);
  });
});
