/**
 * Detects an unclean shutdown with a marker file that exists while the log is open. LevelDB itself can crash on a
 * corrupt byte in a table, so the tables are checked first whenever the marker is found at open.
 */
import { open, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { syncFolder } from './files.ts';

const MARKER_FILE = 'open';

/** Returns true if the log was not closed cleanly last time. */
export async function markOpen(folder: string): Promise<boolean> {
  try {
    const file = await open(join(folder, MARKER_FILE), 'wx', 0o600);
    await file.close();
    await syncFolder(folder);
    return false;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
    return true;
  }
}

export async function markClosed(folder: string): Promise<void> {
  await rm(join(folder, MARKER_FILE), { force: true });
}
