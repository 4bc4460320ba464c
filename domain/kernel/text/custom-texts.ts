/**
 * Texts that a company writes itself, for its PDFs and notices: lines of plain text with a few words in braces. Nothing in
 * them is evaluated, and what is put in for a word is not looked at again.
 */
import { z } from 'zod';

/** Lines of text; no other control characters. */
export const prose = z
  .string()
  .max(2000)
  .regex(/^[^\p{Cc}\u2028\u2029]*(?:\n[^\p{Cc}\u2028\u2029]*)*$/u, 'text without control characters');

/** What stands in braces and is a word that `values` does not have stays as it is. */
export const fillPlaceholders = (text: string, values: Readonly<Record<string, string>>): string =>
  text.replace(/\{([a-z]+)\}/g, (written, word: string) =>
    Object.hasOwn(values, word) ? (values[word] as string) : written,
  );

/** Words in braces, each once. */
export const placeholdersIn = (text: string): string[] => [
  ...new Set(Array.from(text.matchAll(/\{([A-Za-z]+)\}/g), ([, word]) => word as string)),
];
