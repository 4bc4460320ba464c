/** Resolves relative paths in `sealgate.yaml` against the file's folder, regardless of the working directory. */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import type { z } from 'zod';
import { filePath, portalFilePath, programPath } from './setting-schemas.ts';

type Schema = z.core.$ZodTypes;

/** Makes every path in `value`, the output of `schema`, absolute. */
export function withFilesFrom<T>(folder: string, schema: z.ZodType<T>, value: T): T {
  return resolvePaths(schema as unknown as Schema, value, folder) as T;
}

export interface NamedPath {
  /** `['send', 'routes', 0, 'passwordFile']` */
  readonly entry: readonly (string | number)[];
  readonly path: string;
}

/** Lists the files and folders that the settings refer to, excluding programs. */
export function pathsIn<T>(schema: z.ZodType<T>, value: T): NamedPath[] {
  return collectPaths(schema as unknown as Schema, value, []);
}

function collectPaths(schema: Schema | undefined, value: unknown, entry: NamedPath['entry']): NamedPath[] {
  if (!schema || value === undefined || value === '') return [];
  if (schema === (filePath as unknown) || schema === (portalFilePath as unknown))
    return [{ entry, path: value as string }];
  const { def } = schema._zod;
  if ('innerType' in def) return collectPaths(def.innerType as Schema, value, entry);
  if (def.type === 'array')
    return (value as unknown[]).flatMap((item, at) =>
      collectPaths(def.element as Schema, item, [...entry, at]),
    );
  if (def.type !== 'object') return [];
  return Object.entries(value as object).flatMap(([key, part]) =>
    collectPaths(def.shape[key] as Schema | undefined, part, [...entry, key]),
  );
}

function resolvePaths(schema: Schema, value: unknown, folder: string): unknown {
  if (value === undefined || value === '') return value; // An empty path means none.
  if (schema === (filePath as unknown)) return resolve(folder, value as string);
  if (schema === (portalFilePath as unknown)) return resolveWithFallback(folder, value as string);
  // A name without a slash is looked up in PATH.
  if (schema === (programPath as unknown))
    return (value as string).includes('/') ? resolveWithFallback(folder, value as string) : value;
  const { def } = schema._zod;
  if ('innerType' in def) return resolvePaths(def.innerType as Schema, value, folder);
  if (def.type === 'array')
    return (value as unknown[]).map((item) => resolvePaths(def.element as Schema, item, folder));
  if (def.type !== 'object') return value;
  const parts = Object.entries(value as object).map(([key, part]) => {
    const inner = def.shape[key] as Schema | undefined;
    return [key, inner ? resolvePaths(inner, part, folder) : part];
  });
  return Object.fromEntries(parts);
}

/** For compatibility, falls back to the working directory if the file exists only there. */
function resolveWithFallback(folder: string, path: string): string {
  const beside = resolve(folder, path);
  const here = resolve(path);
  return here !== beside && !exists(beside) && exists(here) ? here : beside;
}

/** A sandboxed process may not even stat other files. It has permission for the paths that the supervisor resolved. */
function exists(path: string): boolean {
  return (process.permission?.has('fs.read', path) ?? true) && existsSync(path);
}
