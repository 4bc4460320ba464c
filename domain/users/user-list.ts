/**
 * Imported lists of users and groups, which supply the attributes and groups that rules test. An import replaces the
 * whole list, but only the changes are recorded, in one batch.
 *
 * Stream `people-list/<name>`, with the name in lower case. Lists neither grant nor remove seats.
 */
import { accept, type Decider, refuse, type Timed } from '#domain/kernel/decider.ts';
import type { ListEntry } from './list-entry.ts';
import { type PackedEntries, packEntries } from './packed-entries.ts';

export const userListStream = (list: string): string => `people-list/${list.toLowerCase()}`;

/** In a `groups` list, each entry is a member (user or group) with the groups it belongs to. */
export const LIST_KINDS = ['people', 'groups'] as const;
export type ListKind = (typeof LIST_KINDS)[number];

/** An import that removes data from more than this share of the entries must be confirmed. */
const LOSS_SHARE_MAX = 0.1;

/** For all events of an import, which are appended atomically (BATCH_BYTES_MAX in consensus/event-log.ts). */
const IMPORT_BYTES_MAX = 7.5 * 1024 * 1024;
const PART_BYTES_MAX = 500 * 1024; // Half the maximum event size.

export type UserListCommand = Timed<
  | {
      type: 'ImportUserList';
      list: string;
      kind: ListKind;
      /** The stream version against which the change was computed. */
      version: number;
      /** New and changed entries. */
      set: readonly ListEntry[];
      /** The names of the removed entries. */
      gone: readonly string[];
      /** The number of entries after the import. */
      size: number;
      /** The number of entries that are removed or lose a group or an attribute. */
      losing: number;
      /** An operator has confirmed the losses. */
      confirmed: boolean;
      directory?: string;
    }
  | { type: 'RemoveUserList' }
>;

export type UserListEvent = Timed<
  | ({
      type: 'PeopleListImported';
      list: string;
      kind: ListKind;
      gone: readonly string[];
      size: number;
      /** The key of the source directory. Absent for a file import. */
      directory?: string;
    } & PackedEntries)
  | { type: 'PeopleListRemoved' }
>;

/** `takes-many`: the import would remove data from too many entries, and was not confirmed. */
export type UserListRefusal = 'list-changed' | 'list-of-other-kind' | 'takes-many' | 'list-too-large';

export interface UserList {
  /** Null if the list does not exist. */
  readonly kind: ListKind | null;
  readonly size: number;
  readonly version: number;
}

export const removesTooMany = (lossCount: number, size: number): boolean => lossCount > size * LOSS_SHARE_MAX;

export const userListDecider: Decider<UserListCommand, UserListEvent, UserList, UserListRefusal> = {
  initialState: { kind: null, size: 0, version: 0 },
  schemas: { PeopleListImported: 1, PeopleListRemoved: 1 },

  decide(command, before) {
    const { at } = command;
    if (command.type === 'RemoveUserList')
      return before.kind === null ? accept() : accept({ type: 'PeopleListRemoved', at });
    const { list, kind, version, set, gone, size, losing, confirmed, directory } = command;
    if (before.kind !== null && before.kind !== kind) return refuse('list-of-other-kind');
    if (version !== before.version) return refuse('list-changed');
    if (set.length === 0 && gone.length === 0) return accept();
    if (!confirmed && removesTooMany(losing, before.size)) return refuse('takes-many');
    const parts = packEntries(set, PART_BYTES_MAX);
    if (parts.length * PART_BYTES_MAX > IMPORT_BYTES_MAX) return refuse('list-too-large');
    const events = (parts.length > 0 ? parts : [{ texts: [], entries: [] }]).map(
      (part, index): UserListEvent => ({
        type: 'PeopleListImported',
        list,
        kind,
        gone: index === 0 ? gone : [],
        size,
        ...(directory !== undefined && { directory }),
        at,
        ...part,
      }),
    );
    return accept(...events);
  },

  evolve(list, event) {
    const version = list.version + 1;
    return event.type === 'PeopleListRemoved'
      ? { kind: null, size: 0, version }
      : { kind: event.kind, size: event.size, version };
  },
};
