/** What a program in the place of Tesseract can reach. It tries a file, a socket and a process of this test. */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, chownSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it, type TestContext } from 'node:test';
import { Tesseract } from '#node/formats/inspection/tesseract.ts';
import { detectConfinement } from '#node/platform/runtime/confinement.ts';
import type { Log } from '#node/platform/runtime/log.ts';

const SHEET = { width: 1, height: 1, pixels: new Uint8Array(1) };
const ALL_ATTEMPTS = ['read', 'list', 'write', 'create', 'chmod', 'truncate', 'connect', 'pair', 'proc'];
// System call 444 is landlock_create_ruleset; with flag 1 it returns the ABI version.
const HAS_LANDLOCK = spawnSync('perl', ['-e', 'exit(syscall(444, 0, 0, 1) < 1)']).status === 0;

/** Returns a Perl script that prints the attempts that succeed, and the folder with their targets. */
async function createTargets(t: TestContext): Promise<{ folder: string; script: string }> {
  const folder = mkdtempSync(join(tmpdir(), 'ocr-'));
  const server = createServer((socket) => socket.destroy()).listen(join(folder, 'keys.sock'));
  t.after(() => {
    server.close();
    rmSync(folder, { recursive: true });
  });
  await once(server, 'listening');
  writeFileSync(join(folder, 'token'), 'secret');
  chmodSync(folder, 0o755);
  // The program owns them, so that only a sandbox can keep it out.
  const { user } = detectConfinement();
  if (user !== null)
    for (const name of ['.', 'token', 'keys.sock']) chownSync(join(folder, name), user, user);
  const script = `
    print "1\\t";
    print 'read ' if open my $in, '<', '${folder}/token';
    print 'list ' if opendir my $list, '${folder}';
    print 'write ' if open my $out, '>>', '${folder}/token';
    print 'create ' if open my $new, '>', '${folder}/new';
    print 'chmod ' if chmod 0666, '${folder}/token';
    print 'truncate ' if truncate '${folder}/token', 0;
    my $socket;
    print 'connect ' if socket($socket, 1, 1, 0) and connect($socket, pack 'S Z*', 1, '${folder}/keys.sock');
    print 'pair ' if socketpair my $left, my $right, 1, 2, 0;
    print 'proc ' if open my $status, '<', '/proc/${process.pid}/status';`;
  return { folder, script };
}

const parseAttempts = (output: string): string[] => output.match(/[a-z]+/g) ?? [];

interface StandInOptions {
  /** It then starts in no sandbox, like any program on a host that has none. */
  readonly needsOwnFiles?: true;
  readonly isInPath?: true;
}

async function runStandIn(t: TestContext, { needsOwnFiles, isInPath }: StandInOptions) {
  const { folder, script } = await createTargets(t);
  const path = join(folder, 'tesseract');
  const lines = [
    '#!/usr/bin/perl',
    needsOwnFiles ? `opendir my $own, '${folder}' or die;` : '',
    `if ($ARGV[0] eq '--list-langs') { print "eng\\n"; exit }`,
    script,
  ];
  writeFileSync(path, lines.join('\n'));
  chmodSync(path, 0o755);
  t.mock.property(process, 'env', { PATH: folder });
  const logged: string[] = [];
  const record = (level: string) => (fields: { sandbox?: string }, message: string) =>
    logged.push(`${level} ${fields.sandbox ?? '-'} ${message}`);
  const log = { info: record('info'), warn: record('warn') } as unknown as Log;
  const tesseract = new Tesseract({ program: isInPath ? 'tesseract' : path, memoryMb: 100, log });
  t.after(() => tesseract.stop());
  const result = await (await tesseract.find())?.(SHEET);
  const reached = result && parseAttempts(result.output ?? assert.fail());
  return { reached, state: await tesseract.getState(), log: logged.join('\n') };
}

for (const options of [{ isInPath: true }, {}] as const)
  it(`keeps a program given by ${'isInPath' in options ? 'name' : 'path'} from files and sockets`, async (t) => {
    if (!HAS_LANDLOCK) return t.skip('this kernel has no Landlock');
    assert.deepEqual(await runStandIn(t, options), {
      reached: [],
      state: 'on',
      log: 'info landlock starting OCR',
    });
  });

it('turns OCR off if the program fails in every sandbox, and says how to turn it on', async (t) => {
  const { reached, state, log } = await runStandIn(t, { needsOwnFiles: true, isInPath: true });
  assert.equal(state, 'noSandbox');
  assert.equal(reached, undefined);
  assert.match(log, /^warn - OCR is off: .* set protect\.ocr to its full path$/);
});

it('runs a program unsandboxed, with a warning, if it fails in every sandbox and is given by path', async (t) => {
  const { reached, log } = await runStandIn(t, { needsOwnFiles: true });
  assert.deepEqual(reached, ALL_ATTEMPTS);
  assert.match(log, /^warn none starting OCR without a sandbox/);
});

it('hides files and sockets with namespaces, for kernels without Landlock', async (t) => {
  if (spawnSync('unshare', ['--user', '--map-root-user', '--mount', '--net', 'true']).status !== 0)
    return t.skip('this host allows no namespaces');
  const { script } = await createTargets(t);
  const sandboxes = detectConfinement().sandboxes('/usr/bin/perl');
  const [command = '', ...args] = sandboxes.find(({ name }) => name === 'namespaces')!.prefix;
  const input = `${script} print 'chroot' if chroot '/';`;
  // A pair of sockets leads nowhere, because no other socket is visible.
  assert.deepEqual(parseAttempts(execFileSync(command, [...args, 'perl'], { input }).toString()), ['pair']);
});
