/** Compares the version numbers of releases and packages. Pure. */

/** npm writes a prerelease as `1.0.0-dev`, and a Debian package as `1.0.0~dev+COUNT.gHASH` (docs/development/building.md). */
function parseVersion(version: string): { release: string; prerelease?: string; commits?: string } {
  const [, release = '', prerelease, commits] =
    /^([\d.]*)(?:[-~]([^+]+))?(?:\+(\d+)\.g)?/.exec(version) ?? [];
  return { release, prerelease, commits };
}

const compareNumerically = (a: string, b: string): number => a.localeCompare(b, 'en', { numeric: true });

/** A prerelease precedes its release. The commit count decides only between two packages. */
export function isOlder(version: string, other: string): boolean {
  const a = parseVersion(version);
  const b = parseVersion(other);
  if (a.release !== b.release) return compareNumerically(a.release, b.release) < 0;
  if (a.prerelease !== b.prerelease) {
    if (a.prerelease === undefined || b.prerelease === undefined) return b.prerelease === undefined;
    return compareNumerically(a.prerelease, b.prerelease) < 0;
  }
  return a.commits !== undefined && b.commits !== undefined && Number(a.commits) < Number(b.commits);
}
