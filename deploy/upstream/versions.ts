/** Compares the dotted version numbers of stable releases. */
import type { Result } from './findings.ts';

const STABLE = /^\d+(\.\d+)+$/;
const { compare } = new Intl.Collator('en', { numeric: true });

/** A line is the start of a version number: 24.1.0 is in the lines 24, 24.1 and 24.1.0. */
export const isInLine = (version: string, line: string): boolean => `${version}.`.startsWith(`${line}.`);

/** Throws if there is no stable release. */
export function findNewest(versions: readonly string[], line?: string): string {
  const version = versions
    .filter((candidate) => STABLE.test(candidate) && (line === undefined || isInLine(candidate, line)))
    .sort(compare)
    .at(-1);
  if (!version) throw new Error(`the source lists no release${line ? ` of ${line}` : ''}`);
  return version;
}

/** Throws if the source is behind this checkout, as an abandoned mirror would be. */
export function compareWithNewest(used: string, available: string): Result {
  if (!STABLE.test(used)) throw new Error(`${used} is not an exact, stable version`);
  if (compare(used, available) > 0) throw new Error(`the source ends at ${available}, before ${used}`);
  return used === available
    ? { status: 'current', detail: used }
    : { status: 'outdated', detail: `${used} → ${available}` };
}
