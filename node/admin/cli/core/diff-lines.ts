/** The lines that differ between two texts, marked with + and -. */
import { diffTextLines } from '#node/admin/audit/line-difference.ts';

export const diffLines = (before: string, after: string): string[] =>
  diffTextLines(before, after).map(({ kind, text }) => `${kind === 'added' ? '+' : '-'} ${text}`);
