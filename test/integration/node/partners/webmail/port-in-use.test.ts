/** A webmail server whose ports are in use does not start, and names the line of its settings. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { freePort } from '#test/support/free-port.ts';
import { PROGRAM } from '#test/support/program.ts';

for (const [setting, line] of [
  ['port', 3],
  ['linkPort', 4],
] as const) {
  it(`exits with the line of webmail.${setting} if that port is in use`, async () => {
    const folder = mkdtempSync(join(tmpdir(), 'sealgate-webmail-'));
    const portHolder = createServer();
    await new Promise<void>((resolve) => portHolder.listen(0, '127.0.0.1', resolve));
    const takenPort = (portHolder.address() as AddressInfo).port;
    const ports = { port: await freePort(), linkPort: await freePort(), [setting]: takenPort };
    const file = join(folder, 'sealgate.yaml');
    writeFileSync(
      file,
      `hostname: mail.example.org\nwebmail:\n  port: ${ports.port}\n  linkPort: ${ports.linkPort}\n`,
    );
    const args = [PROGRAM, 'webmail', '--config', file, '--data', join(folder, 'data')];
    const { code, stderr } = await new Promise<{ code: unknown; stderr: string }>((resolve) =>
      execFile(process.execPath, args, (error, _, stderr) => resolve({ code: error?.code, stderr })),
    );
    portHolder.close();
    rmSync(folder, { recursive: true, force: true });
    assert.equal(code, 2, stderr);
    assert.match(
      stderr,
      new RegExp(`sealgate\\.yaml:${line}: webmail\\.${setting}: 127\\.0\\.0\\.1:${takenPort} is in use`),
    );
  });
}
