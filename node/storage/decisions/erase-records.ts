/** Rewrites a file of decision records, omitting the erased ones. */
import { readFileSync, renameSync, rmSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import { newRecordFileName, type RecordFile, RecordSealer } from './record-file.ts';

const BLOCK_LINES = 1000;

export async function eraseRecords(
  file: RecordFile,
  publicKeyPath: string,
  readLines: (file: RecordFile) => Promise<string[]>,
  isErased: (line: string) => boolean,
): Promise<void> {
  const lines = await readLines(file).catch((error: Error & { code?: string }) => {
    if (error.code !== undefined && error.code !== 'malformed') throw error;
    return null;
  });
  // A damaged file can be neither searched nor replayed.
  if (lines === null) return rmSync(file.path, { force: true });
  if (!lines.some(isErased)) return;
  // `protect` may still be appending to it, and begins a new file when it finds that this one is gone.
  const path = join(dirname(file.path), newRecordFileName(file.startMs));
  renameSync(file.path, path);
  for (;;) {
    const { size } = statSync(path);
    const remaining = (await readLines({ ...file, path })).filter((line) => !isErased(line));
    const sealer = new RecordSealer();
    const blocks = [sealer.header(readFileSync(publicKeyPath))];
    for (let offset = 0; offset < remaining.length; offset += BLOCK_LINES)
      blocks.push(await sealer.sealBlock(remaining.slice(offset, offset + BLOCK_LINES)));
    if (statSync(path).size !== size) continue; // It has grown meanwhile, so read it again.

    return remaining.length === 0 ? rmSync(path) : writeDurable(path, Buffer.concat(blocks));
  }
}
