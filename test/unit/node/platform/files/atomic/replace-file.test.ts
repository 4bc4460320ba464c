/** Replacing a file atomically. */
import assert from 'node:assert/strict';
import {
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { replaceFile } from '#node/platform/files/atomic/replace-file.ts';

function temporaryFolder(t: TestContext): string {
  const folder = mkdtempSync(join(tmpdir(), 'replace-file-'));
  t.after(() => rmSync(folder, { recursive: true }));
  return folder;
}

describe('replaceFile', () => {
  for (const sync of [undefined, 'fsync', 'O_SYNC'] as const) {
    it(`overwrites what a crash left in the temporary file (sync: ${sync})`, (t) => {
      const folder = temporaryFolder(t);
      const path = join(folder, 'state');
      writeFileSync(path, 'old');
      writeFileSync(`${path}.tmp`, 'half of a longer text');
      replaceFile(path, 'new', 0o600, { sync });
      assert.equal(readFileSync(path, 'utf8'), 'new');
      assert.deepEqual(readdirSync(folder), ['state']);
    });
  }

  it('follows no symbolic link if it is exclusive', (t) => {
    const folder = temporaryFolder(t);
    const path = join(folder, 'state');
    const other = join(folder, 'other');
    writeFileSync(other, 'untouched');
    for (const link of [path, `${path}.new`]) symlinkSync(other, link);
    replaceFile(path, 'new', 0o600, { exclusive: true, suffix: '.new' });
    assert.equal(readFileSync(other, 'utf8'), 'untouched');
    assert.equal(readFileSync(path, 'utf8'), 'new');
  });

  it('applies the umask unless ignoreUmask is set', (t) => {
    const path = join(temporaryFolder(t), 'state');
    const umask = process.umask(0o077);
    t.after(() => process.umask(umask));
    replaceFile(path, '', 0o644);
    assert.equal(statSync(path).mode & 0o777, 0o600);
    replaceFile(path, '', 0o644, { ignoreUmask: true });
    assert.equal(statSync(path).mode & 0o777, 0o644);
  });
});
