/** Patterns between slashes: regular expressions with a bounded running time on any input. */
import { linearRegExp } from '#domain/kernel/text/linear-regexp.ts';

export const isRegExp = (pattern: string): boolean =>
  pattern.length > 1 && pattern.startsWith('/') && pattern.endsWith('/');

/** Why the pattern is not allowed in a new rule set, or null if it is valid. */
export function regExpProblem(pattern: string): string | null {
  const problem = findSyntaxProblem(pattern);
  if (problem !== null) return problem;
  return linearRegExp(pattern.slice(1, -1)) ? null : `${pattern}: too many repetitions, or an unknown group`;
}

/** Problems that make a pattern unusable in every version. */
function findSyntaxProblem(pattern: string): string | null {
  const source = pattern.slice(1, -1);
  if (/\(\?[=!<]|\\[1-9]|\\k</.test(source))
    return `${pattern}: look-around and back references are not allowed`;
  // Harmless here, but an older gateway in the same cluster treats such a pattern as matching nothing.
  if (/\([^()]*[*+{][^()]*\)[*+{]/.test(source))
    return `${pattern}: a repetition inside a repeated group is not allowed`;
  try {
    new RegExp(source, 'iu');
    return null;
  } catch {
    return `${pattern}: not a regular expression`;
  }
}

/** Checks the regular expressions among the patterns. */
export const regExpProblems = (patterns: string | readonly string[]): string[] =>
  [patterns]
    .flat()
    .filter(isRegExp)
    .flatMap((pattern) => regExpProblem(pattern) ?? []);

/** Returns null if the pattern is not a regular expression, or is one that no version supports. */
export function compileRegExp(pattern: string): ((value: string) => boolean) | null {
  if (!isRegExp(pattern) || findSyntaxProblem(pattern) !== null) return null;
  const source = pattern.slice(1, -1);
  const matches = linearRegExp(source);
  if (matches) return matches;
  const regexp = new RegExp(source, 'iu'); // For rule sets published before such patterns were rejected.
  return (value) => regexp.test(value);
}
