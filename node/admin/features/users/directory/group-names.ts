/** Reduces groups' DNs to the common names that rules use, and reports groups that share one. */

import { memoised } from '#domain/kernel/memoised.ts';
import { commonName, parseCellNames } from '#domain/users/cell-values.ts';
import { entryKey } from '#domain/users/list-entry.ts';
import type { LineProblem } from './table-layout.ts';

/** Interns group names: the first spelling of each name is used for all of the group's members. */
export function createGroupNames() {
  const spellings = new Map<string, string>();
  const shortNamesByFullName = new Map<string, string>();
  /** By short name, the first group that had it. Empty once a clash has been reported. */
  const firstFullNames = new Map<string, string>();
  const problems: LineProblem[] = [];
  const canonicalName = (name: string): string => memoised(spellings, entryKey(name), () => name);
  function toShortName(fullName: string, line: number): string {
    const name = commonName(fullName);
    if (name === fullName) return canonicalName(name);
    const key = entryKey(name);
    const firstFullName = firstFullNames.get(key);
    if (firstFullName === undefined) firstFullNames.set(key, entryKey(fullName));
    else if (firstFullName !== entryKey(fullName) && firstFullName !== '') {
      problems.push({ line, message: `several groups are named ${name}; they are treated as one` });
      firstFullNames.set(key, '');
    }
    return canonicalName(name);
  }
  return {
    problems,
    canonicalName,
    parseCell(cell: string, line: number): string[] {
      // Splitting DNs is slow, and most cells list only groups that have occurred before.
      const cachedNames = cell.split(/[;|\n]/).map((part) => shortNamesByFullName.get(part));
      if (cachedNames.length > 1 && cachedNames.every((name) => name !== undefined)) return cachedNames;
      return parseCellNames(cell).map((fullName) =>
        memoised(shortNamesByFullName, fullName, () => toShortName(fullName, line)),
      );
    },
  };
}
