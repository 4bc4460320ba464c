/** Finds somebody in a list of recipients. A stage asks once for each of them, so a long list is gone through once, not each time. */

interface Addressed {
  readonly address: string;
}

const SHORT_MAX = 16; // Going through so few costs less than a table.

const tables = new WeakMap<readonly Addressed[], ReadonlyMap<string, Addressed>>();

/** The first one with exactly this address. The list must not change afterwards. */
export function withAddress<One extends Addressed>(list: readonly One[], address: string): One | undefined {
  if (list.length <= SHORT_MAX) return list.find((one) => one.address === address);
  let table = tables.get(list);
  if (!table) {
    table = new Map(list.toReversed().map((one) => [one.address, one]));
    tables.set(list, table);
  }
  return table.get(address) as One | undefined;
}
