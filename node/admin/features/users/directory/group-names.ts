/** Reduces groups' DNs to the common names that rules use, and reports groups that share one. */

import { commonName, namesIn } from '#domain/users/cell-values.ts';
import { entryKey } from '#domain/users/list-entry.ts';
import type { LineProblem } from './parse-table.ts';

export interface GroupNames {
  in(cell: string, line: number): string[];
  readonly problems: readonly LineProblem[];
}

export function groupNames(): GroupNames {
  const wholeNames = new Map<string, string>();
  const problems: LineProblem[] = [];
  return {
    problems,
    in(cell, line) {
      return namesIn(cell).map((whole) => {
        const name = commonName(whole);
        if (name === whole) return name;
        const key = entryKey(name);
        const known = wholeNames.get(key);
        if (known === undefined) wholeNames.set(key, entryKey(whole));
        else if (known !== entryKey(whole) && known !== '') {
          problems.push({
            line,
            message: `several groups are named ${name}; they are treated as one`,
          });
          wholeNames.set(key, ''); // Reported once.
        }
        return name;
      });
    },
  };
}
