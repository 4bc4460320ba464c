/** Determines what a file would change in the user directory. Changes nothing. */

import type { DirectoryNames } from '#domain/policy/facts.ts';
import { parseRuleSet, type RuleSet } from '#domain/policy/rule-set.ts';
import { isAddress, withoutKind } from '#domain/users/aliases.ts';
import { directoryKey } from '#domain/users/directories.ts';
import { entryKey, type ListChange, type ListEntry, listChange } from '#domain/users/list-entry.ts';
import { type ListKind, removesTooMany } from '#domain/users/people-list.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { DirectoryProjection } from '#projections/directory.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { type ImportPreview, PREVIEW_ROWS, sample } from './directory-types.ts';
import type { ReadList } from './read-list.ts';

export interface PlannedImport {
  readonly change: ListChange;
  /** The version of the list that the plan is based on. */
  readonly version: number;
  /** The whole list before the import, by `entryKey`. */
  readonly before: ReadonlyMap<string, ListEntry>;
  readonly after: ReadonlyMap<string, ListEntry>;
  /** All lists after the import. */
  readonly later: Models['directory'];
  readonly preview: ImportPreview;
}

/** A published rule set. */
export interface RuleBook {
  readonly book: RuleSet;
}

interface Models {
  readonly directory: DirectoryProjection;
  readonly policy: { allInForce(): Iterable<RuleBook> };
}

/** A connected directory and the lists that it writes. */
export interface Maintainer {
  readonly name: string;
  readonly isStarted: boolean;
  readonly peopleList: string;
  readonly groupsList: string;
}

export const maintainersOf = ({ directories }: Pick<ReadModels, 'directories'>): Maintainer[] =>
  directories.all().map(({ isStarted, settings: { name, peopleList, groupsList } }) => {
    return { name, isStarted, peopleList, groupsList };
  });

/** Never chooses a list that a synchronised directory maintains, since each would overwrite the other's data. */
export function listOfFile(
  directory: DirectoryProjection,
  maintainers: readonly Maintainer[],
  requestedName: string,
  kind: ListKind,
): string {
  if (requestedName === '') {
    const alternativeName = `${kind} of files`;
    return directory.list(alternativeName)?.state.kind || maintainerOf(directory, maintainers, kind)
      ? alternativeName
      : kind;
  }
  const maintainer = maintainerOf(directory, maintainers, requestedName);
  if (maintainer === null) return requestedName;
  throw new AdminRefusal('not-allowed', 'lists.maintainedByDirectory', {
    directory: maintainer,
    list: requestedName,
  });
}

/** The name of the directory that maintains the list. A directory without groups leaves its group list to files. */
function maintainerOf(
  directory: DirectoryProjection,
  maintainers: readonly Maintainer[],
  list: string,
): string | null {
  const isThisList = (name: string): boolean => name.toLowerCase() === list.toLowerCase();
  const known = directory.list(list);
  const last = known?.entries.size ? known.directory : null;
  const found = maintainers.find(({ isStarted, name, peopleList, groupsList }) =>
    last === directoryKey(name)
      ? isThisList(peopleList) || isThisList(groupsList)
      : isStarted && isThisList(peopleList),
  );
  return found?.name ?? null;
}

/** For an import that only assigns seats. */
export function previewWithoutList(read: ReadList): ImportPreview {
  const nothing = new Map<string, ListEntry>();
  return previewOf('', read, nothing, listChange(nothing, []), nothing, { idleRules: [], circles: [] });
}

export function planList(
  models: Models,
  read: ReadList,
  request: { readonly list: string; readonly isPartial: boolean },
): PlannedImport {
  const { directory } = models;
  const { list } = request;
  const known = directory.list(list);
  if (known?.state.kind && known.state.kind !== read.kind)
    throw new AdminRefusal('not-allowed', 'lists.kindMismatch', {
      list: known.name,
      listKind: known.state.kind,
      fileKind: read.kind,
    });
  const before = known?.entries ?? new Map<string, ListEntry>();
  const change = listChange(before, read.entries, request);
  // Most syncs change nothing, so avoid rebuilding the index for them.
  const isSame = change.added.length + change.changed.length + change.gone.length === 0;
  const after = isSame ? before : changed(before, change);
  const later = isSame ? directory : directoryWith(directory, list, after);
  const preview = previewOf(list, read, before, change, after, importOutcome(models, later));
  return { change, version: known?.state.version ?? 0, before, after, later, preview };
}

function changed(before: ReadonlyMap<string, ListEntry>, change: ListChange): Map<string, ListEntry> {
  const after = new Map(before);
  for (const name of change.gone) after.delete(entryKey(name));
  for (const entry of [...change.added, ...change.changed]) after.set(entryKey(entry.name), entry);
  return after;
}

function previewOf(
  list: string,
  read: ReadList,
  before: ReadonlyMap<string, ListEntry>,
  { added, changed: other, gone, losing }: ListChange,
  after: ReadonlyMap<string, ListEntry>,
  warnings: Pick<ImportPreview, 'idleRules' | 'circles'>,
): ImportPreview {
  return {
    list,
    kind: read.kind,
    sizeBefore: before.size,
    size: after.size,
    added: sample(added.map(({ name }) => name)),
    changed: {
      count: other.length,
      first: other.slice(0, PREVIEW_ROWS).map((entry) => {
        return { name: entry.name, what: difference(before.get(entryKey(entry.name)), entry) };
      }),
    },
    gone: sample(gone),
    losing: sample(losing),
    mustConfirm: removesTooMany(losing.length, before.size) || warnings.idleRules.length > 0,
    attributes: read.attributes,
    leftOut: read.leftOut,
    encoding: read.encoding,
    sample: read.isEncodingAssumed ? sampleOf(read.entries) : null,
    problems: sample(read.problems),
    withoutAddress: read.withoutAddress,
    ...warnings,
  };
}

function sampleOf(entries: readonly ListEntry[]): string | null {
  for (const { name, also: aliases, attributes, groups } of entries) {
    const found = [...Object.values(attributes).flat(), ...groups, ...aliases.map(withoutKind), name].find(
      (text) => /[^\x00-\x7f]/.test(text),
    );
    if (found !== undefined) return found;
  }
  return null;
}

/** Uses symbols rather than words, because the text is shown untranslated. */
function difference(before: ListEntry | undefined, after: ListEntry): string {
  if (!before) return '';
  const names = new Set([...Object.keys(before.attributes), ...Object.keys(after.attributes)]);
  const valuesOf = ({ attributes }: ListEntry, name: string): string =>
    (Object.hasOwn(attributes, name) ? (attributes[name] ?? []) : []).join(', ');
  const attributes = [...names]
    .filter((name) => valuesOf(before, name) !== valuesOf(after, name))
    .map((name) => `${name}: ${valuesOf(before, name) || '–'} → ${valuesOf(after, name) || '–'}`);
  const onlyIn = (items: readonly string[], others: readonly string[]): string[] => {
    const keys = new Set(others.map(entryKey));
    return items.filter((item) => !keys.has(entryKey(item)));
  };
  const extraOf = (entry: ListEntry, other: ListEntry): string[] => [
    ...onlyIn(entry.groups, other.groups),
    ...onlyIn(entry.also, other.also).filter(isAddress),
  ];
  return [
    ...attributes,
    ...extraOf(after, before).map((item) => `+ ${item}`),
    ...extraOf(before, after).map((item) => `− ${item}`),
  ].join('; ');
}

/** Which rules would stop matching. `later` holds all lists after the import, since another list may have the same user. */
function importOutcome(
  { directory, policy }: Models,
  later: DirectoryProjection,
): Pick<ImportPreview, 'idleRules' | 'circles'> {
  // Ignore conditions that already matched nobody.
  const before = new Set(ruleWarnings(policy, directory.names()));
  const idleRules = ruleWarnings(policy, later.names()).filter((warning) => !before.has(warning));
  return { idleRules, circles: later.cycles() };
}

/** A copy of the directory in which the list has `entries`. */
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

/** The warnings for all published rules, each prefixed with its rule's name. */
function ruleWarnings(policy: Models['policy'], names: DirectoryNames): string[] {
  return [...policy.allInForce()].flatMap(({ book }) => {
    const read = parseRuleSet(book, names);
    if ('problems' in read) return [];
    return read.doubts.map(({ path, message }) => {
      const rule = book.rules[Number(/^rules\.(\d+)/.exec(path)?.[1])];
      return rule ? `${rule.name}: ${message}` : message;
    });
  });
}
