/** Collects the values of an LDAP entry as bytes, and reads ranged attributes to the end (MS-ADTS 3.1.1.3.1.3.3). */
import type { Client, Entry } from 'ldapts';

/** ldapts decodes values as UTF-8 unless their attribute is in a list. This list contains every attribute. */
export class EveryAttribute extends Array<string> {
  override includes(): boolean {
    return true;
  }
}

export interface PartialEntry {
  readonly dn: string;
  readonly attributes: Record<string, Uint8Array[]>;
}

/** A ranged attribute such as `member;range=0-1499`. The remaining values need further requests. */
export interface ValueRange {
  readonly attribute: string;
  readonly to: number;
  readonly count: number;
}

/** A requested attribute that does not exist comes back as an empty list, possibly spelled differently. */
const isAbsent = (values: Entry[string] | undefined): boolean =>
  values === undefined || (Array.isArray(values) && values.length === 0);

/** Adds the values of `found`, and returns the attributes that have more. */
export function addValues({ attributes }: PartialEntry, found: Entry): ValueRange[] {
  const ranges: ValueRange[] = [];
  for (const description in found) {
    const rawValues = found[description];
    if (description === 'dn' || isAbsent(rawValues)) continue;
    const key = description.replace(/;.*/, '').toLowerCase();
    const values = (Array.isArray(rawValues) ? rawValues : [rawValues]).map((value) =>
      Buffer.from(value as string),
    );
    if (key === '__proto__') continue; // Not a valid attribute name (RFC 4512 §1.4).
    attributes[key] = Object.hasOwn(attributes, key) ? attributes[key]!.concat(values) : values;
    const range = parseValueRange(description);
    if (range) ranges.push(range);
  }
  return ranges;
}

export async function readRemainingValues(
  client: Client,
  entry: PartialEntry,
  first: ValueRange,
): Promise<void> {
  const { dn } = entry;
  for (let range: ValueRange | undefined = first; range;) {
    const { searchEntries } = await client.search(dn, {
      scope: 'base',
      attributes: [`${range.attribute};range=${range.to + 1}-${range.to + range.count}`],
      explicitBufferAttributes: new EveryAttribute(),
    });
    const [description, moreValues] =
      Object.entries(searchEntries[0] ?? {}).find(([description]) => /;range=/i.test(description)) ?? [];
    // The server announced more values, so stopping here would truncate the list.
    if (description === undefined || moreValues === undefined || isAbsent(moreValues))
      throw new Error(`it gives only a part of ${range.attribute} of ${dn}`);
    [range] = addValues(entry, { dn, [description]: moreValues });
  }
}

/** Returns null if no more values follow, as after `range=1500-*`. */
function parseValueRange(description: string): ValueRange | null {
  const [, attribute = '', from, to] = /^([^;]+)(?:;.*)?;range=(\d+)-(\d+)$/i.exec(description) ?? [];
  return to === undefined ? null : { attribute, to: Number(to), count: Number(to) - Number(from) + 1 };
}
