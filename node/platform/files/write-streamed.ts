/**
 * Writes a stream to stable storage off the event loop, also in a confined process. The caller syncs the folder.
 *
 * Errors: those of the stream and of the system are rethrown after the unfinished file is removed.
 */

import { rmSync } from 'node:fs';
import { open, rename } from 'node:fs/promises';
import { syncOpenFile } from './delegated-sync.ts';
import { FILE_MODE } from './modes.ts';

const WRITE_BUFFER_BYTES = 1024 * 1024; // Eight large messages at once need about 16 MB.

/** A chunk must not change once it has been yielded. */
type Chunks = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;

/** `path` must not exist. Resolves to the size in bytes. */
export async function writeStreamed(path: string, chunks: Chunks): Promise<number> {
  const file = await open(path, 'wx', FILE_MODE);
  try {
    try {
      let sizeBytes = 0;
      for await (const block of toBlocks(chunks)) {
        await file.writeFile(block);
        sizeBytes += block.length;
      }
      await syncOpenFile(file.fd, path, 'fdatasync');
      return sizeBytes;
    } finally {
      await file.close();
    }
  } catch (error) {
    rmSync(path, { force: true });
    throw error;
  }
}

/** Replaces a file atomically. `suffix` is appended to the path to name the temporary file. */
export async function replaceStreamed(path: string, chunks: Chunks, suffix = '.tmp'): Promise<void> {
  const temporaryPath = `${path}${suffix}`;
  rmSync(temporaryPath, { force: true }); // A crash may have left it.
  await writeStreamed(temporaryPath, chunks);
  await rename(temporaryPath, path);
}

async function* toBlocks(chunks: Chunks): AsyncGenerator<Buffer> {
  let buffered: Uint8Array[] = [];
  let bufferedBytes = 0;
  for await (const chunk of chunks) {
    buffered.push(chunk);
    bufferedBytes += chunk.length;
    if (bufferedBytes < WRITE_BUFFER_BYTES) continue;
    yield Buffer.concat(buffered);
    buffered = [];
    bufferedBytes = 0;
  }
  if (bufferedBytes > 0) yield Buffer.concat(buffered);
}
