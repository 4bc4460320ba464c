/** Who had an address last in a connected directory, also when no entry names it any more. */
import { entryKey, type ListEntry } from '#domain/users/list-entry.ts';
import { idsOf, isAddress } from '#domain/users/other-names.ts';

export interface Holder {
  /** Each an `idKey`; several where entries share their main address. */
  readonly ids: readonly string[];
  /** When the address came from somebody else; 0: never. */
  readonly takenAtMs: number;
}

const addressesIn = ({ name, also }: ListEntry): string[] => [name, ...also].filter(isAddress).map(entryKey);

/** `holders`: by `entryKey` of the address. `before`: the entry that this one replaces. */
export function noteHolder(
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
export function addressesById(all: readonly ReadonlyMap<string, Holder>[]): Map<string, string[]> {
  const found = new Map<string, string[]>();
  for (const holders of all) {
    for (const [address, { ids }] of holders) {
      const [id, another] = ids;
      if (id !== undefined && another === undefined) found.set(id, [...(found.get(id) ?? []), address]);
    }
  }
  return found;
}
