/** What went wrong with a file that an operator named, in words instead of a system call. */

const WORDS: Readonly<Record<string, string>> = {
  ENOENT: 'there is no such file or folder',
  ENOTDIR: 'there is no such file or folder',
  EISDIR: 'this is a folder, not a file',
  EACCES: 'this user may not use it',
  EPERM: 'this user may not use it',
  EROFS: 'nothing can be written there',
  ENOSPC: 'the disk is full',
};

/** Null: another kind of error. The code stays, for searches and for support. */
export function fileErrorText(error: unknown): string | null {
  const { code = '', path } = error as NodeJS.ErrnoException;
  const words = WORDS[code];
  if (words === undefined) return null;
  return path === undefined ? `${words} (${code})` : `${path}: ${words} (${code})`;
}
