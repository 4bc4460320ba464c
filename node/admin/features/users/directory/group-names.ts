/** Reduces groups' DNs to the common names that rules use, and reports groups that share one. */

import { commonName, namesIn } from '#domain/users/cell-values.ts';
import { entryKey } from '#domain/users/list-entry.ts';
import type { LineProblem } from './parse-table.ts';

export function groupNames() {
  const fullNames = new Map<string, string>();
  const problems: LineProblem[] = [];
  return {
    problems,
    in(cell: string, line: number): string[] {
      return namesIn(cell).map((fullName) => {
        const name = commonName(fullName);
        if (name === fullName) return name;
        const key = entryKey(name);
        const known = fullNames.get(key);
        if (known === undefined) fullNames.set(key, entryKey(fullName));
        else if (known !== entryKey(fullName) && known !== '') {
          problems.push({ line, message: `several groups are named ${name}; they are treated as one` });
          fullNames.set(key, ''); // Reported once.
        }
        return name;
      });
    },
  };
}
