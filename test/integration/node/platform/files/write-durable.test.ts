/** If the disk has no room for the whole file, the previous file stays. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { writeDurable } from '#node/platform/files/write-durable.ts';

it('replaces a file completely or not at all', () => {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-durable-'));
  const path = join(folder, 'settings.json');
  writeDurable(path, 'before');
  const module = new URL('../../../../../node/platform/files/write-durable.ts', import.meta.url).href;
  const program = `import { writeDurable } from '${module}'; writeDurable('${path}', 'x'.repeat(100_000));`;
  // A file size limit behaves like a disk that fills up: it accepts only the first bytes.
  const { status, stderr } = spawnSync('sh', [
    '-c',
    'ulimit -f 8 && exec "$0" --input-type=module -e "$1"',
    process.execPath,
    program,
  ]);
  assert.equal(status, 1);
  assert.match(String(stderr), /EFBIG/);
  assert.equal(readFileSync(path, 'utf8'), 'before');
  rmSync(folder, { recursive: true });
});
