/** Production data that is started in demo mode by mistake. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { it } from 'node:test';
import { guardDemoMode } from '#node/host/supervisor/demo-guard.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { newSpoolId } from '#node/storage/spool/spool-id.ts';

const LIVE = { tryOut: false, file: 'sealgate.yaml' };
const DEMO = { ...LIVE, tryOut: true };

function createProductionData(t) {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-guard-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const layout = dataLayout(join(folder, 'data'));
  guardDemoMode(LIVE, layout);
  return { folder, layout };
}

function addMessage(folder: string, acceptedAtMs = Date.now()): void {
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, `${newSpoolId('gw', 1, acceptedAtMs)}.sgf`), '');
}

it('refuses to start on production data without its settings', (t) => {
  const { folder } = createProductionData(t);
  const { status, stderr } = spawnSync(process.execPath, [resolve('node/main.ts'), 'start'], {
    cwd: folder,
    encoding: 'utf8',
    timeout: 120_000,
  });
  assert.match(stderr, /sealgate\.yaml is missing, and the data in .* has left demo mode/);
  assert.equal(status, 2);
});

for (const folderName of ['spoolReady', 'spoolQuarantine', 'queueReady'] as const)
  it(`refuses demo mode while a real message is in ${folderName}`, (t) => {
    const { layout } = createProductionData(t);
    addMessage(layout[folderName]);
    assert.throws(() => guardDemoMode(DEMO, layout), /real messages are waiting/);
    assert.ok(existsSync(layout.liveMarker));
  });

it('returns to demo mode on request if no mail is waiting, and then restarts with demo mail', (t) => {
  const { layout } = createProductionData(t);
  guardDemoMode(DEMO, layout);
  addMessage(layout.queueReady);
  guardDemoMode({ tryOut: true }, layout);
  assert.ok(!existsSync(layout.liveMarker));
});

it('lets a failed setup return to demo mode with demo mail, but not with mail that was accepted since', (t) => {
  const { layout } = createProductionData(t);
  guardDemoMode(DEMO, layout);
  addMessage(layout.spoolQuarantine, Date.now() - 1000);
  guardDemoMode(LIVE, layout, true);
  guardDemoMode(DEMO, layout);
  guardDemoMode(LIVE, layout, true);
  addMessage(layout.queueReady);
  assert.throws(() => guardDemoMode(DEMO, layout), /real messages are waiting/);
});
