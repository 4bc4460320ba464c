/** Reads files that may not exist. */
import { readdirSync, readFileSync } from 'node:fs';
import type { z } from 'zod';

/** Returns null if the file does not exist, and throws other errors. */
export function readIfExists(path: string): Buffer | null {
  try {
    return readFileSync(path);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null;
    throw error;
  }
}

export function readTextIfExists(path: string): string | null {
  return readIfExists(path)?.toString('utf8') ?? null;
}

/** Returns no names if the folder does not exist, and throws other errors. */
export function listFolderIfExists(folder: string): string[] {
  try {
    return readdirSync(folder);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return [];
    throw error;
  }
}

/** Returns null if the file is missing, corrupt, or does not match the schema. Throws other file system errors. */
export function readJsonFile<T>(path: string, schema: z.ZodType<T>): T | null {
  const text = readTextIfExists(path);
  try {
    return text === null ? null : (schema.safeParse(JSON.parse(text)).data ?? null);
  } catch {
    return null;
  }
}
