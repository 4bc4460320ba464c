/** Files that may not be there yet. */
import { readFileSync } from 'node:fs';
import type { z } from 'zod';

/** Null when it is not there. Other errors are thrown. */
export function readIfExists(path: string): Buffer | null {
  try {
    return readFileSync(path);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null;
    throw error;
  }
}

/** The same as text. */
export function readTextIfExists(path: string): string | null {
  return readIfExists(path)?.toString('utf8') ?? null;
}

/** Null when it is not there, damaged, or of another form. Errors of the file system are thrown. */
export function readSaved<T>(path: string, schema: z.ZodType<T>): T | null {
  const text = readTextIfExists(path);
  try {
    return text === null ? null : (schema.safeParse(JSON.parse(text)).data ?? null);
  } catch {
    return null;
  }
}
