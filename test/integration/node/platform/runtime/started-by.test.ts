/** A bare `sealgate keys` is the process if a service manager starts it, and a command otherwise. */
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';

const folder = mkdtempSync(join(tmpdir(), 'sealgate-started-'));
after(() => rmSync(folder, { recursive: true }));
/** A shell with the name of the service manager. */
const runsv = join(folder, 'runsv');
symlinkSync('/bin/sh', runsv);

const PROBE =
  "import('#node/platform/runtime/started-by.ts').then(({ isStartedAsService }) => console.error(isStartedAsService()))";
const CHECK = '"$NODE" -e "$PROBE"';

function runScript(script: string): string {
  const { stderr } = spawnSync('/bin/sh', ['-c', `${script}\n:`], {
    encoding: 'utf8',
    env: { PATH: process.env.PATH, NODE_NO_WARNINGS: '1', NODE: process.execPath, PROBE },
  });
  return stderr.trim();
}

describe('isStartedAsService', () => {
  it('is true under systemd (also through a shell script or the launcher) and under runit', () => {
    for (const script of [
      `sh -c 'export SYSTEMD_EXEC_PID=$$; exec ${CHECK}'`,
      `JOURNAL_STREAM=$(stat -L -c %d:%i /dev/null) ${CHECK} >/dev/null`,
      `${runsv} -c '${CHECK}; :'`,
      `sh -c 'export SYSTEMD_EXEC_PID=$$ SEALGATE_LAUNCHER=$$; ${CHECK}; :'`,
    ])
      assert.equal(runScript(script), 'true', script);
  });

  it('is false for a user or a script, even with inherited systemd variables', () => {
    for (const script of [
      CHECK,
      `SYSTEMD_EXEC_PID=$$ JOURNAL_STREAM=8:1 ${CHECK} | cat`,
      `INVOCATION_ID=1 ${CHECK}`,
    ])
      assert.equal(runScript(script), 'false', script);
  });
});

it('a process exits without creating its data folder if its supervisor has already gone', async () => {
  const data = join(folder, 'data');
  const orphan = spawn(process.execPath, ['node/main.ts', 'ledger', '--data', data], {
    stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
    env: { ...process.env, SEALGATE_SUPERVISOR: String(process.pid + 1) },
  });
  const [code] = await once(orphan, 'exit');
  assert.equal(code, 1);
  assert.ok(!existsSync(data));
});
