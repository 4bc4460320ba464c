/**
 * Custom texts for PDFs and notices: plain text with placeholders in braces. Nothing is evaluated, and substituted
 * values are not scanned again.
 */

import { z } from 'zod';
import { FIELD_MESSAGES } from './field-messages.ts';

/** Text with no control characters other than line feeds. */
export const customTextSchema = z
  .string()
  .max(2000)
  .regex(/^[^\p{Cc}\u2028\u2029]*(?:\n[^\p{Cc}\u2028\u2029]*)*$/u, FIELD_MESSAGES.prose);

/** Placeholders that are missing from `values` are left unchanged. */
export const fillPlaceholders = (text: string, values: Readonly<Record<string, string>>): string =>
  text.replace(/\{([a-z]+)\}/g, (placeholder, name: string) =>
    Object.hasOwn(values, name) ? (values[name] as string) : placeholder,
  );

/** The distinct placeholder names in the text. */
export const findPlaceholders = (text: string): string[] => [
  ...new Set(Array.from(text.matchAll(/\{([A-Za-z]+)\}/g), ([, name]) => name as string)),
];
