/** Reads a file, compares it with the lists and prepares the events. Runs in a worker thread, on a copy of the lists. */

import { deflateRawSync, inflateRawSync } from 'node:zlib';
import type { NewEvent } from '#consensus/event-log.ts';
import { createSymbolTable } from '#domain/kernel/text/symbol-table.ts';
import { entryKey, isSameEntry, type ListEntry } from '#domain/users/list-entry.ts';
import { userListDecider, userListStream } from '#domain/users/user-list.ts';
import type { ImportRow } from '#node/admin/features/users/users/import-rows.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { refusal } from '#node/admin/server/api/service-deps.ts';
import { metaForStep, toNewEvent } from '#node/storage/ledger/execute.ts';
import { DirectoryProjection, type ImportedList } from '#projections/directory.ts';
import { chooseListName, type Maintainer } from './choose-list-name.ts';
import type { ImportPreview } from './directory-types.ts';
import type { FileDescription, ImportRequest } from './import-types.ts';
import { type PlannedImport, type PublishedRules, planList, previewWithoutList } from './plan-import.ts';
import { type ParsedFile, parseListFile } from './read-file.ts';
import type { ParsedRow } from './read-users.ts';

export interface FileJob {
  readonly request: ImportRequest;
  /** Null for a preview. `confirmed` means that the operator has reviewed the preview's warnings. */
  readonly commit: { readonly actor: Actor; readonly confirmed: boolean } | null;
  /** By key, without their entries. */
  readonly lists: readonly (readonly [string, Omit<ImportedList, 'entries' | 'holders'>])[];
  readonly ruleSets: readonly PublishedRules[];
  readonly maintainers: readonly Maintainer[];
}

/** Returns the next entries of a list, starting at `from`, as a JSON array. It is empty after the last. */
export type FetchEntries = (request: { list: string; from: number }) => Promise<string>;

export type PlannedRow = Omit<ImportRow, 'seat'> & Pick<ParsedRow, 'kind'>;

/** Pages and payloads are deflated, because passing them to the main thread copies them twice. */
export interface FilePlan {
  readonly preview: ImportPreview & FileDescription;
  /** Each page is a JSON array of `PlannedRow`, so that the server parses only one at a time. */
  readonly pages: readonly Uint8Array[];
  /** The list's version that the plan is based on. */
  readonly version: number;
  /** `size` is the payload's length before deflating. */
  readonly events: readonly (NewEvent & { readonly size: number })[];
}

const SLICE_ENTRIES = 2000; // Takes some tens of milliseconds on the main thread.
const NOTES_MAX = 5; // Per row; a group may have thousands of unknown members.

export async function planFile(job: FileJob, fetchEntries: FetchEntries): Promise<FilePlan> {
  const { request, commit } = job;
  let directoryCopy: DirectoryProjection | undefined;
  const compact = createEntryCompactor();
  const copyDirectory = (fileEntries: readonly ListEntry[]) =>
    copyLists(job, fetchEntries, fileEntries, compact);
  const parsed = await parseListFile(
    request,
    async () => (directoryCopy ??= await copyDirectory([])),
    compact,
  ).then(withDeflatedRows);
  if (request.forRules === false)
    return {
      preview: { ...previewWithoutList(parsed), ...parsed.file },
      pages: buildPages(parsed, null),
      version: 0,
      events: [],
    };
  const directory = directoryCopy ?? (await copyDirectory(parsed.entries));
  const list = chooseListName(directory, job.maintainers, request.list, parsed.kind);
  const importPlan = planList({ directory, policy: { allPublished: () => job.ruleSets } }, parsed, {
    ...request,
    list,
  });
  return {
    preview: { ...importPlan.preview, ...parsed.file },
    pages: buildPages(parsed, importPlan),
    version: importPlan.version,
    events: commit ? buildEvents(importPlan, directory, commit) : [],
  };
}

/** Reuses the file's object for each unchanged entry, so that importing a list again needs no more memory than the first time. */
async function copyLists(
  { lists }: FileJob,
  fetchEntries: FetchEntries,
  fileEntries: readonly ListEntry[],
  compact: (entry: ListEntry) => ListEntry,
): Promise<DirectoryProjection> {
  const sorted = lists.length > 0 ? fileEntries.toSorted((a, b) => (a.name < b.name ? -1 : 1)) : [];
  const copies = new Map<string, ImportedList>();
  for (const [list, listInfo] of lists) {
    const entries = new Map<string, ListEntry>();
    for (let from = 0; ; ) {
      const slice = JSON.parse(await fetchEntries({ list, from })) as ListEntry[];
      if (slice.length === 0) break;
      from += slice.length;
      for (const stored of slice) {
        const fileEntry = findByName(sorted, stored.name);
        const entry = fileEntry && isSameEntry(fileEntry, stored) ? fileEntry : compact(stored);
        entries.set(entryKey(entry.name), entry);
      }
    }
    copies.set(list, { ...listInfo, entries, holders: new Map() });
  }
  const directory = new DirectoryProjection();
  directory.restore(copies);
  return directory;
}

/** A binary search, because a map would take ten times the memory while it grows. */
function findByName(sorted: readonly ListEntry[], name: string): ListEntry | undefined {
  let low = 0;
  let high = sorted.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (sorted[middle]!.name < name) low = middle + 1;
    else high = middle;
  }
  return sorted[low]?.name === name ? sorted[low] : undefined;
}

/** Copied, because the result is a view of a larger buffer. */
const deflate = (data: string | Uint8Array): Uint8Array => new Uint8Array(deflateRawSync(data, { level: 1 }));

function* toSlices<T>(items: readonly T[]): Generator<T[]> {
  for (let from = 0; from < items.length; from += SLICE_ENTRIES)
    yield items.slice(from, from + SLICE_ENTRIES);
}

/** The rows are not needed while the lists are compared, which is when memory peaks. */
const withDeflatedRows = ({ rows, ...parsed }: ParsedFile) => ({
  ...parsed,
  rowPages: Array.from(toSlices(rows), (slice) => deflate(JSON.stringify(slice))),
});

function buildPages(
  { rowPages, problems }: ReturnType<typeof withDeflatedRows>,
  importPlan: PlannedImport | null,
): Uint8Array[] {
  const notes = Map.groupBy(problems, ({ line }) => line);
  const changed = new Set(importPlan?.change.changed.map(({ name }) => name));
  const rowOutcome = ({ kind, address }: ParsedRow): ImportRow['outcome'] => {
    if (kind === 'unreadable') return 'skipped';
    if (kind === 'no-address') return kind;
    if (kind === 'group' || !importPlan) return 'read';
    if (!importPlan.before.has(entryKey(address))) return 'new';
    return changed.has(address) ? 'changed' : 'unchanged';
  };
  const rowNote = ({ line }: ParsedRow): string => {
    const messages = notes.get(line)?.map(({ message }) => message) ?? [];
    const omittedCount = messages.length - NOTES_MAX;
    return [...messages.slice(0, NOTES_MAX), ...(omittedCount > 0 ? [`and ${omittedCount} more`] : [])].join(
      '; ',
    );
  };
  const toPage = (slice: readonly ParsedRow[]): PlannedRow[] =>
    slice.map((row) => ({ ...row, outcome: rowOutcome(row), note: rowNote(row) }));
  return rowPages.map((page) => deflate(JSON.stringify(toPage(JSON.parse(inflateRawSync(page).toString())))));
}

/** Removals come last, so that an interrupted import has removed nobody from the list. */
function buildEvents(
  { change, preview }: PlannedImport,
  directory: DirectoryProjection,
  { actor, confirmed }: NonNullable<FileJob['commit']>,
): FilePlan['events'] {
  const { list, kind, size, idleRules } = preview;
  if (idleRules.length > 0 && !confirmed)
    throw new AdminRefusal('not-allowed', 'lists.rulesMatchNobody', { rules: idleRules.join('; ') });
  const steps = Array.from(toSlices([...change.added, ...change.changed]), (set) => ({
    set,
    gone: [] as string[],
  }));
  const [firstRemoved = [], ...remainingRemoved] = toSlices(change.gone);
  steps.push(
    { set: steps.pop()?.set ?? [], gone: firstRemoved },
    ...remainingRemoved.map((gone) => ({ set: [], gone })),
  );
  const stream = userListStream(list);
  const meta = metaForStep(actor, 'list');
  const state = directory.list(list)?.state ?? userListDecider.initialState;
  const common = {
    list,
    kind,
    size,
    version: state.version,
    losing: change.losing.length,
    confirmed,
    at: actor.atMs,
  };
  const events: FilePlan['events'][number][] = [];
  for (const step of steps) {
    const decision = userListDecider.decide({ type: 'ImportUserList', ...common, ...step }, state);
    if (decision.kind === 'refused') throw refusal(decision.refusal);
    for (const event of decision.events) {
      const { payload, ...header } = toNewEvent(userListDecider, stream, event, meta, events.length);
      events.push({ ...header, payload: deflate(payload), size: payload.length });
    }
  }
  return events;
}

/**
 * Keeps list entries in a third of their usual memory, while a large file is compared with the lists. Returns a
 * function that converts an entry. The result's fields are getters, so it cannot be spread or cloned.
 */
function createEntryCompactor(): (entry: ListEntry) => ListEntry {
  const { encode, decode } = createSymbolTable();

  class CompactEntry implements ListEntry {
    readonly name: string;
    readonly #aliases: string;
    readonly #attributes: string;
    readonly #groups: string;

    constructor({ name, also, attributes, groups }: ListEntry) {
      this.name = name;
      this.#aliases = JSON.stringify(also);
      this.#attributes = encode(Object.entries(attributes).map((pair) => JSON.stringify(pair)));
      this.#groups = encode(groups);
    }
    get also(): string[] {
      return JSON.parse(this.#aliases);
    }
    get attributes(): ListEntry['attributes'] {
      return Object.fromEntries(decode(this.#attributes).map((pair) => JSON.parse(pair)));
    }
    get groups(): string[] {
      return decode(this.#groups);
    }
  }
  return (entry) => new CompactEntry(entry);
}
