/** Checks a real data folder against the table in `node/platform/config/file-fates.ts`. */
import assert from 'node:assert/strict';
import { relative } from 'node:path';
import { walkFiles } from '#node/admin/backup/data-files.ts';
import { findFileFate } from '#node/platform/config/file-fates.ts';
import type { Layout } from '#node/platform/config/layout.ts';

/** Fails if the gateway has written a file whose fate is not declared. The gateway may be running. */
export function assertFilesClassified({ root }: Layout): void {
  const files = [...walkFiles(root)].map((path) => relative(root, path));
  assert.ok(files.length > 0, `${root} is empty`);
  assert.deepEqual(
    files.filter((path) => findFileFate(path) === null),
    [],
    'declare these files in node/platform/config/file-fates.ts',
  );
}
