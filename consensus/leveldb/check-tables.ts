/** Verifies the checksums (table.ts) of all live table files (manifest.ts) of a LevelDB, whether it is open or not. */
import { readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { listLiveTables } from './manifest.ts';
import { findTableProblem } from './table.ts';

/** Describes the first damaged file; empty if all are intact. `throttle` is awaited after each file, as in the scrub. */
export async function findTablesProblem(
  folder: string,
  throttle: (elapsedMs: number) => Promise<void> = async () => {},
): Promise<string> {
  try {
    for (const name of (await listLiveTables(folder)) ?? []) {
      const started = performance.now();
      const problem = await findFileProblem(folder, name);
      if (problem) return `LevelDB file ${name}: ${problem}`;
      await throttle(performance.now() - started);
    }
    return '';
  } catch (error) {
    if (error instanceof RangeError) return `LevelDB: ${error.message}`;
    throw error;
  }
}

async function findFileProblem(folder: string, name: string): Promise<string> {
  try {
    return findTableProblem(await readFile(join(folder, name)));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
    // A compaction may have replaced it since the list was read.
    return (await listLiveTables(folder))?.includes(name) ? 'is missing' : '';
  }
}

/** Total size of the tables that a check would read. */
export async function totalTableBytes(folder: string): Promise<number> {
  let names: string[];
  try {
    names = (await listLiveTables(folder)) ?? [];
  } catch (error) {
    if (error instanceof RangeError) return 0; // The check itself will report it.
    throw error;
  }
  const sizes = names.map((name) =>
    stat(join(folder, name)).then(
      ({ size }) => size,
      () => 0,
    ),
  );
  return (await Promise.all(sizes)).reduce((sum, size) => sum + size, 0);
}
