/**
 * Replaces a file atomically, by writing a temporary file next to it and renaming that.
 *
 * This folder imports only Node.js, so that the settings and the runtime, which `files/` depends on, can use it too.
 */
import {
  chmodSync,
  closeSync,
  constants,
  fsyncSync,
  openSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';

const { O_CREAT, O_EXCL, O_SYNC, O_TRUNC, O_WRONLY } = constants;

interface ReplaceOptions {
  /** Puts the content on stable storage before the rename. The permission model forbids `fsync`, but allows `O_SYNC`. */
  readonly sync?: 'fsync' | 'O_SYNC';
  /** Never writes to an existing temporary file, which may be a symbolic link. For folders that other users can write to. */
  readonly exclusive?: boolean;
  readonly ignoreUmask?: boolean;
  /** Appended to the path to name the temporary file. */
  readonly suffix?: string;
}

/** Never syncs the folder, so a power failure may bring the old file back. Use `writeDurable` where that matters. */
export function replaceFile(
  path: string,
  content: string | Uint8Array,
  mode = 0o666,
  { sync, exclusive = false, ignoreUmask = false, suffix = '.tmp' }: ReplaceOptions = {},
): void {
  const temporaryPath = `${path}${suffix}`;
  if (exclusive) rmSync(temporaryPath, { force: true });
  const flags = O_WRONLY | O_CREAT | (exclusive ? O_EXCL : O_TRUNC) | (sync === 'O_SYNC' ? O_SYNC : 0);
  const fd = openSync(temporaryPath, flags, mode);
  try {
    writeFileSync(fd, content); // Not `writeSync`, which reports a partial write only through its return value.
    if (sync === 'fsync') fsyncSync(fd);
  } finally {
    closeSync(fd);
  }
  if (ignoreUmask) chmodSync(temporaryPath, mode);
  renameSync(temporaryPath, path);
}
