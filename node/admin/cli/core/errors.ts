/** Turns expected failures into messages for the user. */
import { CommandFailed } from '#node/admin/client/admin-client.ts';

const FILE_ERRORS: Readonly<Record<string, string>> = {
  ENOENT: 'no such file or directory',
  ENOTDIR: 'no such file or directory',
  EISDIR: 'is a directory',
  EACCES: 'permission denied',
  EPERM: 'permission denied',
  EROFS: 'read-only file system',
  ENOSPC: 'no space left on device',
};

/** Null for an unexpected error. File errors keep their code, for searches and for support. */
export function failureMessage(error: unknown): string | null {
  if (error instanceof CommandFailed) return error.message;
  const { code = '', path } = error as NodeJS.ErrnoException;
  const message = FILE_ERRORS[code];
  if (message === undefined) return null;
  return path === undefined ? `${message} (${code})` : `${path}: ${message} (${code})`;
}

/** Runs `action`, and reports errors of these classes like any other failed command. */
export async function failOn<Result>(
  classes: readonly (new (...args: never[]) => Error)[],
  action: () => Result | Promise<Result>,
): Promise<Result> {
  try {
    return await action();
  } catch (error) {
    throw classes.some((type) => error instanceof type) ? new CommandFailed((error as Error).message) : error;
  }
}
