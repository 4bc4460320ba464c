/** A gateway cannot run on a data folder and on a copy of it at the same time, or on a folder that it cannot write to. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, it } from 'node:test';
import { claimDataFolder } from '#node/host/supervisor/claim-data-folder.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import type { ProcessContext } from '#node/platform/runtime/running-process.ts';

const parent = mkdtempSync(join(tmpdir(), 'sealgate-owner-'));
after(() => rmSync(parent, { recursive: true, force: true }));
const original = join(parent, 'data');
const copy = join(parent, 'restored');

/** Claims the folder in a process that then exits. Returns its stderr. */
function claimFolder(root: string): string {
  const program = `
    import { dataLayout } from '#node/platform/config/layout.ts';
    import { claimDataFolder } from '#node/host/supervisor/claim-data-folder.ts';
    await claimDataFolder({ layout: dataLayout(${JSON.stringify(root)}) }, []);`;
  const args = ['--input-type=module', '--eval', program];
  return spawnSync(process.execPath, args, { encoding: 'utf8' }).stderr;
}

it('lets a data folder and its copy be used in turn, but refuses the original while the copy is in use', async () => {
  assert.equal(claimFolder(original), '');
  cpSync(original, copy, { recursive: true });
  assert.equal(claimFolder(copy), '');
  assert.equal(claimFolder(original), '');
  await claimDataFolder({ layout: dataLayout(copy) } as ProcessContext, []);
  assert.match(claimFolder(original), new RegExp(`is a copy of the other, .*process ${process.pid}`));
});

it('reports a data folder that cannot be written to, with its path', async () => {
  const file = join(parent, 'file');
  writeFileSync(file, '');
  await assert.rejects(claimDataFolder({ layout: dataLayout(join(file, 'data')) } as ProcessContext, []), {
    message: /^Cannot write to the data folder .*file\/data \(ENOTDIR/,
  });
});
