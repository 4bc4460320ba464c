/**
 * Turning a gateway's machine into a webmail-only server, and what then runs there.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { after, describe, it } from 'node:test';
import { stringify } from 'yaml';
import { readLockHolder } from '#node/host/supervisor/process-lock.ts';
import { offerPairing } from '#node/partners/webmail/link/offer-pairing.ts';
import { openPairing } from '#node/partners/webmail/link/pairing.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { freePort } from '#test/support/free-port.ts';
import { until } from '#test/support/gateway/until.ts';
import { PROGRAM } from '#test/support/program.ts';

const WAIT_MS = 60_000;

describe('webmail-only mode', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-webmail-only-'));
  const data = join(folder, 'data');
  const webmail = {
    port: await freePort(),
    linkPort: await freePort(),
    linkHost: '127.0.0.1',
    freeBytesMin: 0,
  };
  let server: ChildProcess | undefined;

  const configure = (settings: object): void =>
    writeFileSync(join(folder, 'sealgate.yaml'), stringify(settings));
  function sealgate(...args: string[]): { status: number | null; output: string } {
    const { status, stdout, stderr } = spawnSync(process.execPath, [PROGRAM, ...args], {
      cwd: folder,
      encoding: 'utf8',
      timeout: WAIT_MS,
    });
    return { status, output: stdout + stderr };
  }
  function assertFails(args: string, expected: RegExp): void {
    const { status, output } = sealgate(...args.split(' '));
    assert.match(output, expected);
    assert.notEqual(status, 0);
  }
  function createFile(path: string): void {
    mkdirSync(dirname(join(data, path)), { recursive: true });
    writeFileSync(join(data, path), '');
  }

  after(() => {
    server?.kill();
    rmSync(folder, { recursive: true, force: true });
  });

  it('deletes nothing if the settings are unusable, --delete-gateway is missing, or messages are waiting', () => {
    const enable = 'webmail-only enable --delete-gateway';
    createFile('keys/node.key');
    configure({ hostname: 'mail.example.org' });
    assertFails(enable, /'webmail' section is missing/);
    configure({ webmail: { ...webmail, builtIn: true } });
    assertFails(enable, /remove webmail\.builtIn/);
    configure({ webmail, tryOut: true });
    assertFails(enable, /remove tryOut/);
    configure({ webmail: { ...webmail, tlsCertificate: 'missing.pem', tlsKey: 'missing.key' } });
    assertFails(enable, /missing\.pem does not exist/);
    configure({ hostname: 'mail.example.org', webmail });
    assertFails('webmail-only enable', /contains a gateway.*--delete-gateway/);
    createFile('queue/ready/message.sgf');
    assertFails(enable, /undelivered messages/);
    rmSync(join(data, 'queue/ready/message.sgf'));
    assert.ok(existsSync(join(data, 'keys/node.key')));
    assertFails('webmail-only status', /not in webmail-only mode/);
  });

  it("deletes the gateway, but not a webmail server's data or the administrator's files", () => {
    for (const path of ['ledger/events', 'send/queue.key', 'webmail/kept', 'notes.txt']) createFile(path);
    const { status, output } = sealgate('webmail-only', 'enable', '--delete-gateway');
    assert.equal(status, 0, output);
    assert.match(output, /warning: without webmail\.tlsCertificate/);
    assert.deepEqual(readdirSync(data).sort(), ['notes.txt', 'webmail', 'webmail-only']);
    assert.ok(existsSync(join(data, 'webmail/kept')));
    assertFails('status', /not responding/);
  });

  it('deletes a built-in server with its gateway, since it is paired with that gateway', () => {
    const layout = dataLayout(join(folder, 'demo'));
    for (const path of [layout.keys, layout.webmail, dirname(layout.webmailPairingOffer)])
      mkdirSync(path, { recursive: true });
    offerPairing(layout, openPairing(layout.webmail, Date.now), {
      fingerprint: 'a'.repeat(64),
      port: 8445,
      linkPort: 8446,
    });
    const { status, output } = sealgate('webmail-only', 'enable', '--delete-gateway', '--data', layout.root);
    assert.equal(status, 0, output);
    assert.deepEqual(readdirSync(layout.root), ['webmail-only']);
  });

  it('starts the webmail server and no other process', async () => {
    let output = '';
    server = spawn(process.execPath, [PROGRAM, 'start'], { cwd: folder, stdio: ['ignore', 'pipe', 'pipe'] });
    for (const stream of [server.stdout, server.stderr])
      stream?.on('data', (chunk) => {
        output += chunk;
      });
    await until(
      () => output.includes('The webmail server is ready'),
      WAIT_MS,
      () => output,
    );
    const locks = readdirSync(join(data, 'owners')).filter((name) => name.endsWith('.lock'));
    assert.deepEqual(locks.sort(), ['start.lock', 'webmail.lock']);
    assert.match(sealgate('webmail', 'token').output, /SGW1\./);
    assertFails('status', /running, but is not paired/);
  });

  it("refuses a gateway's processes and commands", () => {
    assertFails('run keys', /webmail-only mode/);
    assertFails('domains', /runs only a webmail server/);
    assert.equal(existsSync(join(data, 'keys')), false);
  });

  it('reports a hung server, and restarts one that has died', async () => {
    const { pid } = readLockHolder(data, 'webmail')!;
    process.kill(pid, 'SIGSTOP');
    const { output } = sealgate('status');
    process.kill(pid, 'SIGKILL');
    assert.match(output, /not responding/);
    await until(
      () => /is running/.test(sealgate('status').output),
      WAIT_MS,
      () => sealgate('status').output,
    );
  });

  it('stops cleanly', async () => {
    server!.kill();
    const [exitCode, signal] = await once(server!, 'exit');
    assert.equal(exitCode, 0);
    assert.equal(signal, null);
  });
});
