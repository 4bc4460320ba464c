/** Finds directories that need attention. Pure. */

import { DAY_MS, HOUR_MS } from '#domain/kernel/time-units.ts';
import { breaksRule, type Directory, hasOnlyNameClashes } from '#domain/users/directories.ts';

export interface DirectoryProblem {
  readonly code:
    | 'directory-waiting'
    | 'directory-halted'
    | 'directory-ends-rule'
    | 'directory-namesake'
    | 'directory-silent'
    | 'directory-stale'
    | 'directory-unwritten'
    | 'directory-secret-expiring'
    | 'directory-secret-expired';
  readonly name: string;
  /** Why it is unreachable or rejects certificates, or what a sync would remove. */
  readonly why: string;
  /** How long it has been unreachable. */
  readonly hours: number;
  /** When its secret expires. */
  readonly day?: string;
}

/** Nothing is removed when a directory is stale: users keep their last known state. */
export const isStale = ({ condition, settings }: Directory, nowMs: number): boolean =>
  condition.kind === 'silent' && nowMs - condition.since > settings.patienceHours * HOUR_MS; // `patienceHours` is the timeout (legacy name).

const SECRET_EXPIRY_WARNING_MS = 30 * DAY_MS;

export const findDirectoryProblems = (
  directories: readonly Directory[],
  nowMs: number,
): DirectoryProblem[] => [
  ...findSyncProblems(directories, nowMs),
  ...findExpiringSecrets(directories, nowMs),
];

function findExpiringSecrets(directories: readonly Directory[], nowMs: number): DirectoryProblem[] {
  return directories.flatMap(({ settings: { name, cloud } }): DirectoryProblem[] => {
    const day = cloud?.expiresOn;
    if (!day || nowMs < Date.parse(day) - SECRET_EXPIRY_WARNING_MS) return [];
    const code = nowMs < Date.parse(day) + DAY_MS ? 'directory-secret-expiring' : 'directory-secret-expired';
    return [{ code, name, why: '', hours: 0, day }];
  });
}

function findSyncProblems(directories: readonly Directory[], nowMs: number): DirectoryProblem[] {
  return directories.flatMap((directory): DirectoryProblem[] => {
    const { condition, isStarted } = directory;
    const { name } = directory.settings;
    if (!isStarted) return [{ code: 'directory-waiting', name, why: '', hours: 0 }];
    if (condition.kind === 'silent') {
      const hours = Math.floor((nowMs - condition.since) / HOUR_MS);
      const code = isStale(directory, nowMs) ? 'directory-stale' : 'directory-silent';
      return [{ code, name, why: condition.why, hours }];
    }
    if (condition.kind === 'well')
      return condition.unwritten === undefined
        ? []
        : [{ code: 'directory-unwritten', name, why: condition.unwritten, hours: 0 }];
    if (hasOnlyNameClashes(condition.reasons)) {
      const groupNames = condition.reasons.map((reason) => reason.name).join('; ');
      return [{ code: 'directory-namesake', name, why: groupNames, hours: 0 }];
    }
    const details = condition.reasons
      .map((reason) =>
        reason.what === 'rule' ? reason.name : `${reason.name}: ${reason.before} → ${reason.after}`,
      )
      .join('; ');
    const code = breaksRule(condition.reasons) ? 'directory-ends-rule' : 'directory-halted';
    return [{ code, name, why: details, hours: 0 }];
  });
}
