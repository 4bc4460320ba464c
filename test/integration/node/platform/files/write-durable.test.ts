/** A file on a disk that has no room for all of it: the one before stays. */
import { equal, match } from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { writeDurable } from '#node/platform/files/write-durable.ts';

it('replaces a file with a whole one or not at all', () => {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-durable-'));
  const path = join(folder, 'settings.json');
  writeDurable(path, 'before');
  const module = new URL('../../../../../node/platform/files/write-durable.ts', import.meta.url).href;
  const program = `import { writeDurable } from '${module}'; writeDurable('${path}', 'x'.repeat(100_000));`;
  // A limit for files does what a disk does that fills up: it takes the first octets.
  const { status, stderr } = spawnSync('sh', [
    '-c',
    'ulimit -f 8 && exec "$0" --input-type=module -e "$1"',
    process.execPath,
    program,
  ]);
  equal(status, 1);
  match(String(stderr), /EFBIG/);
  equal(readFileSync(path, 'utf8'), 'before');
  rmSync(folder, { recursive: true });
});
