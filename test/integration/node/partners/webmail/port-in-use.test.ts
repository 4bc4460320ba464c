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
    const other = createServer();
    await new Promise<void>((resolve) => other.listen(0, '127.0.0.1', resolve));
    const taken = (other.address() as AddressInfo).port;
    const ports = { port: await freePort(), linkPort: await freePort(), [setting]: taken };
    const file = join(folder, 'sealgate.yaml');
    writeFileSync(
      file,
      `hostname: mail.example.org\nwebmail:\n  port: ${ports.port}\n  linkPort: ${ports.linkPort}\n`,
    );
    const args = [PROGRAM, 'webmail', '--config', file, '--data', join(folder, 'data')];
    const { code, said } = await new Promise<{ code: unknown; said: string }>((resolve) =>
      execFile(process.execPath, args, (error, _, stderr) => resolve({ code: error?.code, said: stderr })),
    );
    other.close();
    rmSync(folder, { recursive: true, force: true });
    assert.equal(code, 2, said);
    assert.match(
      said,
      new RegExp(`sealgate\\.yaml:${line}: webmail\\.${setting}: 127\\.0\\.0\\.1:${taken} is in use`),
    );
  });
}
