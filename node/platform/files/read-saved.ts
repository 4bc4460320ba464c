/** Reads a small JSON file that a process keeps for itself, and can do without. */
import type { z } from 'zod';
import { readTextIfThere } from './read-if-there.ts';

/** Null when it is not there, damaged, or of another form. Errors of the file system are thrown. */
export function readSaved<T>(path: string, schema: z.ZodType<T>): T | null {
  const text = readTextIfThere(path);
  try {
    return text === null ? null : (schema.safeParse(JSON.parse(text)).data ?? null);
  } catch {
    return null;
  }
}
