/** The whole directory as an import would leave it, since another list may have the same person: which rules it would end. */

import type { DirectoryNames } from '#domain/policy/directory-names.ts';
import { readRuleBook } from '#domain/policy/rule-book.ts';
import type { ListEntry } from '#domain/users/list-entry.ts';
import { DirectoryProjection } from '#projections/directory.ts';
import type { ReadModels } from '#projections/read-models.ts';
import type { ImportPreview } from './directory-types.ts';

type Models = Pick<ReadModels, 'directory' | 'policy'>;

/** `later`: all lists afterwards. */
export function importOutcome(
  { directory, policy }: Models,
  later: DirectoryProjection,
): Pick<ImportPreview, 'idleRules' | 'circles'> {
  // What nobody met before is no news.
  const before = new Set(doubtsAbout(policy, directory.names()));
  const idleRules = doubtsAbout(policy, later.names()).filter((doubt) => !before.has(doubt));
  return { idleRules, circles: later.circles() };
}

/** `entries`: those of the list, instead of what it has. */
export function directoryWith(
  directory: DirectoryProjection,
  list: string,
  entries: Map<string, ListEntry>,
): DirectoryProjection {
  const later = new DirectoryProjection();
  const lists = new Map(directory.save());
  const state = { kind: 'people', size: entries.size, version: 0 } as const;
  const holders = directory.list(list)?.holders ?? new Map();
  lists.set(list.toLowerCase(), { name: list, state, entries, holders, atMs: 0, by: '', directory: null });
  later.restore(lists);
  return later;
}

/** Of all rules in force, each with the name of its rule. */
function doubtsAbout(policy: Models['policy'], names: DirectoryNames): string[] {
  return [...policy.allInForce()].flatMap(({ book }) => {
    const read = readRuleBook(book, names);
    if ('problems' in read) return [];
    return read.doubts.map(({ path, message }) => {
      const rule = book.rules[Number(/^rules\.(\d+)/.exec(path)?.[1])];
      return rule ? `${rule.name}: ${message}` : message;
    });
  });
}
