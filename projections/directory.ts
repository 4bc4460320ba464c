/** The directory of people: what all imported lists say of an address together. */
import { decodeEvent } from '#domain/kernel/decider.ts';
import type { DirectoryNames } from '#domain/policy/facts.ts';
import { type PersonFacts, UNLISTED } from '#domain/policy/facts.ts';
import { idsOf, isAddress, isGroupAddress } from '#domain/users/aliases.ts';
import { entryKey, type ListEntry, unpacked } from '#domain/users/list-entry.ts';
import { type GroupWay, groupCycles, groupPaths, withGroupsAbove } from '#domain/users/nested-groups.ts';
import { type PeopleList, type PeopleListEvent, peopleListDecider } from '#domain/users/people-list.ts';
import { type Projection, type RecordedEvent, refill, streamId } from './recorded-event.ts';

// Who had an address last in a connected directory, also when no entry names it any more.

export interface Holder {
  /** Each an `idKey`; several where entries share their main address. */
  readonly ids: readonly string[];
  /** When the address came from somebody else; 0: never. */
  readonly takenAtMs: number;
}

const addressesIn = ({ name, also }: ListEntry): string[] => [name, ...also].filter(isAddress).map(entryKey);

/** `holders`: by `entryKey` of the address. `before`: the entry that this one replaces. */
function noteHolder(
  holders: Map<string, Holder>,
  entry: ListEntry,
  before: ListEntry | undefined,
  atMs: number,
): void {
  const ids = idsOf(entry);
  if (ids.length === 0) return;
  const isSame = (others: readonly string[]): boolean => others.some((id) => ids.includes(id));
  const kept = before && isSame(idsOf(before)) ? addressesIn(before) : [];
  for (const address of addressesIn(entry)) {
    const known = holders.get(address);
    if (!known || isSame(known.ids)) holders.set(address, { ids, takenAtMs: known?.takenAtMs ?? 0 });
    // One that several people have does not change hands each time that one of them changes.
    else if (!kept.includes(address)) holders.set(address, { ids, takenAtMs: atMs });
  }
}

/** Id → the addresses that this account alone had last. */
function addressesById(all: readonly ReadonlyMap<string, Holder>[]): Map<string, string[]> {
  const found = new Map<string, string[]>();
  for (const holders of all) {
    for (const [address, { ids }] of holders) {
      const [id, another] = ids;
      if (id !== undefined && another === undefined) found.set(id, [...(found.get(id) ?? []), address]);
    }
  }
  return found;
}

export interface ImportedList {
  readonly name: string;
  readonly state: PeopleList;
  /** By `entryKey` of their names. */
  readonly entries: Map<string, ListEntry>;
  /** Of all addresses that a connected directory has ever brought, by their `entryKey`. */
  readonly holders: Map<string, Holder>;
  /** Of the last import. */
  readonly atMs: number;
  readonly by: string;
  /** Key of the connected directory that it was read from; null: a file. */
  readonly directory: string | null;
}

/** Made of all lists when it is first asked for after a change. */
interface Index {
  /** Other addresses, distinguished names and accounts → keys of the entries that name them. */
  readonly also: ReadonlyMap<string, readonly string[]>;
  /** Key → name as it is written. */
  readonly groups: ReadonlyMap<string, string>;
  /** `idKey` → addresses of today and of earlier days. */
  readonly held: ReadonlyMap<string, readonly string[]>;
}

export class DirectoryProjection implements Projection<ReadonlyMap<string, ImportedList>> {
  readonly #lists = new Map<string, ImportedList>();
  #index: Index | null = null;
  #names: DirectoryNames | null = null;

  apply(event: RecordedEvent): void {
    const id = streamId(event, 'people-list');
    if (id === null) return;
    const before = this.#lists.get(id);
    const change = decodeEvent<PeopleListEvent>(peopleListDecider, event);
    const state = peopleListDecider.evolve(before?.state ?? peopleListDecider.zero, change);
    const entries = before?.entries ?? new Map<string, ListEntry>();
    const holders = before?.holders ?? new Map<string, Holder>();
    let name = before?.name ?? id;
    if (change.type === 'PeopleListRemoved') {
      entries.clear();
      holders.clear();
    } else {
      name = change.list;
      for (const gone of change.gone) entries.delete(entryKey(gone));
      for (const entry of unpacked(change)) {
        const key = entryKey(entry.name);
        if (change.directory !== undefined) noteHolder(holders, entry, entries.get(key), event.atMs);
        entries.set(key, entry);
      }
    }
    const directory = change.type === 'PeopleListImported' ? (change.directory ?? null) : null;
    this.#lists.set(id, { name, state, entries, holders, atMs: event.atMs, by: event.actor, directory });
    this.#forget();
  }

  save(): ReadonlyMap<string, ImportedList> {
    return this.#lists;
  }

  restore(saved: ReadonlyMap<string, ImportedList>): void {
    refill(this.#lists, saved);
    this.#forget();
  }

  #forget(): void {
    this.#index = null;
    this.#names = null;
  }

  /** Also one that was removed: its next import goes on behind it. */
  list(name: string): ImportedList | null {
    return this.#lists.get(name.toLowerCase()) ?? null;
  }

  lists(): ImportedList[] {
    return [...this.#lists.values()].filter(({ state }) => state.kind !== null);
  }

  /** `addresses`: all that lead to this person. */
  about(addresses: readonly string[]): PersonFacts {
    if (this.#lists.size === 0) return UNLISTED;
    const { entries, groups } = this.#found(addresses);
    if (entries.length === 0 && groups.length === 0) return UNLISTED;
    return { attributes: gathered(entries), groups: withGroupsAbove(groups, this.#groupsOf) };
  }

  /** The groups of `about`, each with how the person comes into it. */
  groupPaths(addresses: readonly string[]): GroupWay[] {
    return groupPaths(this.#found(addresses).groups, this.#groupsOf);
  }

  /** Lists that have something about this person, each with what it has. */
  listsWith(addresses: readonly string[]): { readonly list: ImportedList; readonly person: PersonFacts }[] {
    const { keys } = this.#found(addresses);
    return this.lists().flatMap((list) => {
      const entries = keys.flatMap((key) => list.entries.get(key) ?? []);
      if (entries.length === 0) return [];
      const groups = [...new Set(entries.flatMap((entry) => entry.groups))].sort();
      return [{ list, person: { attributes: gathered(entries), groups } }];
    });
  }

  #found(addresses: readonly string[]): {
    readonly keys: readonly string[];
    readonly entries: readonly ListEntry[];
    readonly groups: readonly string[];
  } {
    const { also, groups } = this.#indexed();
    const named = addresses
      .map(entryKey)
      .flatMap((key) => [key, ...(also.get(key) ?? []), ...this.#renamedFrom(key)]);
    const keys = [...new Set([...named, ...named.flatMap((key) => this.#formerNames(key))])];
    const entries = keys.flatMap((key) => this.#entriesOf(key));
    // A group with an address of its own is written to like a person.
    const own = keys.flatMap((key) => groups.get(key) ?? []);
    return { keys, entries, groups: [...own, ...entries.flatMap((entry) => entry.groups)] };
  }

  /** The entry of who had this address, until a directory gives it to another one. A file may just not know of the change. */
  #renamedFrom(address: string): readonly string[] {
    const ids = this.#holdersOf(address).flatMap((holder) => holder.ids);
    if (ids.length === 0 || this.#isGiven(address, ({ directory }) => directory !== null)) return [];
    return ids.flatMap((id) => this.peopleNamed(id));
  }

  #holdersOf(address: string): Holder[] {
    return [...this.#lists.values()].flatMap(({ holders }) => holders.get(address) ?? []);
  }

  /** Whether a person or a group has the address in one of the lists that count. */
  #isGiven(address: string, counts: (list: ImportedList) => boolean): boolean {
    const keys = [address, ...this.peopleNamed(address)];
    return this.lists()
      .filter(counts)
      .some(({ state, entries }) =>
        keys.some((key) => {
          const entry = entries.get(key);
          if (!entry || !(state.kind === 'people' || isGroupAddress(entry))) return false;
          return key === address || entry.also.some((item) => entryKey(item) === address);
        }),
      );
  }

  /** Other addresses of this person that lists of groups have: each was the main one when its list was imported. */
  #formerNames(key: string): string[] {
    const others = this.#entriesOf(key).flatMap(({ also }) => also.filter(isAddress));
    return others
      .map(entryKey)
      .filter(
        (item) =>
          this.#entriesOf(item).some((entry) => !isGroupAddress(entry)) && this.personOf(item) === key,
      );
  }

  /** The entry that an address leads to; null: none, or several. */
  nameOf(written: string): string | null {
    const key = entryKey(written);
    const direct = this.#entriesOf(key).find((entry) => !isGroupAddress(entry))?.name;
    const [only, another] = this.#indexed().also.get(key) ?? [];
    return (
      direct ??
      (only !== undefined && another === undefined ? (this.#entriesOf(only)[0]?.name ?? null) : null)
    );
  }

  /** Main addresses of all who have this among their other names. */
  peopleNamed(key: string): readonly string[] {
    return this.#indexed().also.get(entryKey(key)) ?? [];
  }

  /** The main address of the one person who has this address. Lists of groups have no say: they may still have a former one. */
  personOf(address: string): string | null {
    const key = entryKey(address);
    for (const { state, entries } of this.#lists.values())
      if (state.kind === 'people' && entries.has(key)) return key;
    const [only = null, another] = this.#indexed().also.get(key) ?? [];
    return another === undefined ? only : null;
  }

  /** All mail addresses of whom this one leads to; itself alone where that is nobody, or several. */
  addressesOf(address: string): string[] {
    const name = this.nameOf(address);
    const also = name === null ? [] : this.#entriesOf(entryKey(name)).flatMap((entry) => entry.also);
    return [address, ...(name === null ? [] : [name]), ...also].filter(isAddress);
  }

  /** Addresses of the same account, whether it is still there or not; of former ones those that nobody else has or had since. */
  addressesOfAccount(address: string): { readonly present: string[]; readonly former: string[] } {
    const key = entryKey(address);
    const isFormer = (item: string): boolean =>
      this.#holdersOf(item).length === 1 && !this.#isGiven(item, () => true);
    const [id, another] = this.#holdersOf(key).flatMap(({ ids }) => ids);
    if (id === undefined || another !== undefined) return { present: [], former: [] };
    const [name] = this.peopleNamed(id);
    if (!isFormer(key) && this.personOf(key) !== name) return { present: [], former: [] };
    return {
      present: name === undefined ? [] : this.addressesOf(name),
      former: (this.#indexed().held.get(id) ?? []).filter(isFormer),
    };
  }

  /** When a directory gave this address to another account than before; 0: never, or several people share it. */
  takenAtMs(address: string): number {
    const key = entryKey(address);
    if (this.peopleNamed(key).length > 1) return 0;
    return Math.max(0, ...this.#holdersOf(key).map(({ takenAtMs }) => takenAtMs));
  }

  isGroup(name: string): boolean {
    return this.#indexed().groups.has(entryKey(name));
  }

  names(): DirectoryNames {
    if (this.#names) return this.#names;
    const { groups } = this.#indexed();
    const people = this.lists().flatMap(({ entries }) =>
      [...entries]
        .filter(([key, entry]) => !groups.has(key) && !isGroupAddress(entry))
        .map(([, entry]) => entry),
    );
    const direct = new Set(people.flatMap((entry) => entry.groups));
    this.#names = { groups: withGroupsAbove(direct, this.#groupsOf), attributes: gathered(people) };
    return this.#names;
  }

  /** Groups that are in themselves. */
  circles(): string[][] {
    return groupCycles(this.#indexed().groups.values(), this.#groupsOf);
  }

  readonly #groupsOf = (key: string): string[] => this.#entriesOf(key).flatMap(({ groups }) => groups);

  #entriesOf(key: string): ListEntry[] {
    return [...this.#lists.values()].flatMap(({ entries }) => entries.get(key) ?? []);
  }

  #indexed(): Index {
    if (this.#index) return this.#index;
    const also = new Map<string, string[]>();
    const groups = new Map<string, string>();
    for (const { entries } of this.#lists.values()) {
      for (const [key, entry] of entries) {
        for (const group of entry.groups)
          if (!groups.has(entryKey(group))) groups.set(entryKey(group), group);
        for (const other of entry.also.map(entryKey)) {
          const known = also.get(other);
          if (!known) also.set(other, [key]);
          else if (!known.includes(key)) known.push(key);
        }
      }
    }
    const held = addressesById([...this.#lists.values()].map(({ holders }) => holders));
    this.#index = { also, groups, held };
    return this.#index;
  }
}

function gathered(entries: readonly ListEntry[]): Record<string, string[]> {
  const found = new Map<string, Set<string>>();
  for (const { attributes } of entries) {
    for (const [name, values] of Object.entries(attributes)) {
      const known = found.get(name) ?? new Set();
      for (const value of values) known.add(value);
      found.set(name, known);
    }
  }
  return Object.fromEntries([...found].map(([name, values]) => [name, [...values]]));
}
