/** Reads the files that a `sealgate apply` file names. Each function returns undefined after reporting a problem. */

import { resolve } from 'node:path';
import { readPasswordFile } from '#node/platform/config/read-text-file.ts';
import type { Path, PlanContext } from './section.ts';

export function readReferencedFile<T>(
  context: PlanContext,
  path: Path,
  name: string,
  read: (file: string) => T,
): T | undefined {
  try {
    return read(resolve(context.folder, name));
  } catch (error) {
    const { code, message } = error as Error & { code?: string };
    context.reportProblem(path, code === 'ENOENT' ? `there is no file ${name}` : message);
    return undefined;
  }
}

/** `name` is the value of `passwordFile` or `secretFile` below `parent`. */
export function readPassword(
  context: PlanContext,
  parent: Path,
  name: unknown,
  kind: 'password' | 'secret' = 'password',
): string | undefined {
  const path = [...parent, `${kind}File`];
  if (typeof name !== 'string') {
    const content = kind === 'password' ? 'the password of this user' : 'the secret or key';
    context.reportProblem(path, `is missing: name a file that contains ${content}`);
    return undefined;
  }
  const password = readReferencedFile(context, path, name, readPasswordFile);
  if (password === '') context.reportProblem(path, `${name} is empty`);
  return password;
}
