/** Patterns between slashes: regular expressions that cannot take long, whatever text they are asked about. */
import { linearRegExp } from '#domain/kernel/text/linear-regexp.ts';

export const isRegExp = (pattern: string): boolean =>
  pattern.length > 1 && pattern.startsWith('/') && pattern.endsWith('/');

/** Why a new rule book cannot have it. */
export function regExpProblem(pattern: string): string | null {
  return (
    formProblem(pattern) ??
    (linearRegExp(pattern.slice(1, -1)) === null
      ? `${pattern}: too many repetitions, or an unknown group`
      : null)
  );
}

/** What no version has ever matched with. */
function formProblem(pattern: string): string | null {
  const source = pattern.slice(1, -1);
  if (/\(\?[=!<]|\\[1-9]|\\k</.test(source))
    return `${pattern}: look-around and back references are not allowed`;
  // It would do no harm here. But an older gateway of the same cluster takes it for one that matches nothing.
  if (/\([^()]*[*+{][^()]*\)[*+{]/.test(source))
    return `${pattern}: a repetition inside a repeated group is not allowed`;
  try {
    new RegExp(source, 'iu');
    return null;
  } catch {
    return `${pattern}: not a regular expression`;
  }
}

/** Of those among the patterns that are expressions. */
export const regExpProblems = (patterns: string | readonly string[]): string[] =>
  [patterns]
    .flat()
    .filter(isRegExp)
    .flatMap((pattern) => regExpProblem(pattern) ?? []);

/** Null for any other pattern, and for an expression that no version has matched with. */
export function compileRegExp(pattern: string): ((value: string) => boolean) | null {
  if (!isRegExp(pattern) || formProblem(pattern) !== null) return null;
  const source = pattern.slice(1, -1);
  const matches = linearRegExp(source);
  if (matches) return matches;
  const regexp = new RegExp(source, 'iu'); // Of a book that was published before such ones were refused.
  return (value) => regexp.test(value);
}
