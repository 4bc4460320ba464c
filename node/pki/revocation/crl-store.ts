/**
 * Stores fetched CRLs on disk, so that they are available during a CA's outage even after a restart or eviction from
 * memory. Each URL has one file, plus one for its HTTP validators. The least recently fetched are evicted first. OCSP
 * responses that report a revocation are stored here too.
 */

import { createHash } from 'node:crypto';
import { mkdir, readdir, readFile, rename, rm, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Lock } from '#domain/kernel/lock.ts';
import type { GetRequest } from '#node/platform/fetch/port.ts';
import { FILE_MODE, FOLDER_MODE } from '#node/platform/files/modes.ts';

const BYTES_MAX = 512 * 1024 * 1024;

export interface StoredCrl {
  readonly octets: Uint8Array;
  readonly fetchedAtMs: number;
  readonly validators?: GetRequest['validators'];
}

/** Never rejects: a CRL that cannot be stored is fetched again. */
export interface CrlStore {
  read(url: string): Promise<StoredCrl | null>;
  write(url: string, octets: Uint8Array, validators?: StoredCrl['validators']): Promise<void>;
}

/** `onError` is called if a write fails, for example because the disk is full. */
export function createCrlStore(
  folder: string,
  onError: (error: Error) => void,
  bytesMax = BYTES_MAX,
): CrlStore & { readonly flush: () => Promise<void> } {
  const filePath = (url: string): string =>
    join(folder, `${createHash('sha256').update(url).digest('hex')}.crl`);

  async function evict(): Promise<void> {
    const names = await readdir(folder);
    const files = await Promise.all(
      names.map(async (name) => {
        const path = join(folder, name);
        const { size, mtimeMs } = await stat(path);
        return { path, size, mtimeMs };
      }),
    );
    files.sort((a, b) => b.mtimeMs - a.mtimeMs);
    let total = 0;
    for (const { path, size } of files) {
      total += size;
      if (total > bytesMax) await rm(path, { force: true });
    }
  }

  async function store(path: string, octets: Uint8Array, validators: StoredCrl['validators']): Promise<void> {
    await mkdir(folder, { recursive: true, mode: FOLDER_MODE });
    await writeFile(`${path}.tmp`, octets, { mode: FILE_MODE });
    await rm(`${path}.json`, { force: true }); // Validators must never describe another version.
    await rename(`${path}.tmp`, path);
    if (validators) await writeFile(`${path}.json`, JSON.stringify(validators), { mode: FILE_MODE });
    await evict();
  }

  const writing = new Lock(); // Eviction depends on the folder's contents.
  return {
    /** Resolves when nothing is being written. */
    flush: () => writing.idle(),
    async read(url) {
      const path = filePath(url);
      try {
        const octets = await readFile(path);
        const validators = await readFile(`${path}.json`, 'utf8')
          .then((text) => JSON.parse(text) as StoredCrl['validators'])
          .catch(() => undefined);
        return { octets, validators, fetchedAtMs: (await stat(path)).mtimeMs };
      } catch {
        return null;
      }
    },
    write: (url, octets, validators) =>
      writing.run(() => store(filePath(url), octets, validators).catch(onError)),
  };
}
