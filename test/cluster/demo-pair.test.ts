/**
 * `sealgate demo pair`, run by a user other than root: each gateway fails in turn, and the other delivers its messages.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { after, before, describe, it } from 'node:test';
import type { Counts } from '#node/admin/cli/demo-pair/tally.ts';
import { until } from '#test/support/gateway/until.ts';
import { PROGRAM } from '#test/support/program.ts';

const WITHIN_MS = 300_000;
/** The checkout may be in root's home, so it is mounted at `$1` for the user `nobody`. */
const AS_NOBODY = `mount --bind "$0" "$1" && shift && exec setpriv --reuid=nobody --regid=nogroup --clear-groups "$@"`;

let scratch: string;
/** The working directory and TMPDIR of the commands. */
let home: string;
const children: ChildProcess[] = [];

before(() => {
  scratch = mkdtempSync(join(tmpdir(), 'pair-'));
  home = join(scratch, 'home');
  mkdirSync(home);
  mkdirSync(join(scratch, 'checkout'));
  chmodSync(scratch, 0o755);
  chmodSync(home, 0o777);
  writeFileSync(join(home, 'sealgate.yaml'), 'the demo: must not read this file\n');
});

after(async () => {
  for (const child of children) child.kill('SIGKILL');
  await waitUntilNoProcessRemains();
  rmSync(scratch, { recursive: true, force: true });
});

function commandLine(args: readonly string[], variables: readonly string[]): string[] {
  const line = (...program: string[]): string[] => ['env', ...variables, ...program, 'demo', 'pair', ...args];
  if (process.getuid?.() !== 0) return line(process.execPath, PROGRAM);
  const mountPoint = join(scratch, 'checkout');
  const mounted = [process.execPath, PROGRAM].map((path) =>
    relative('.', path).startsWith('..') ? path : join(mountPoint, relative('.', path)),
  );
  return ['unshare', '--mount', 'sh', '-c', AS_NOBODY, process.cwd(), mountPoint, ...line(...mounted)];
}

function runDemoPair(args: readonly string[] = [], variables: readonly string[] = []) {
  const [program = '', ...rest] = commandLine(args, variables);
  const child = spawn(program, rest, { cwd: home, env: { PATH: process.env.PATH, TMPDIR: home } });
  children.push(child);
  let stdout = '';
  let output = '';
  let readUpTo = 0;
  child.stdout.on('data', (chunk: Buffer) => {
    stdout += chunk;
    output += chunk;
  });
  child.stderr.on('data', (chunk: Buffer) => {
    output += chunk;
  });
  return {
    child,
    ended: once(child, 'close').then(([code]) => ({ code, stdout, output })),
    /** Waits for the next match after the previous one. */
    async waitForOutput(pattern: RegExp): Promise<RegExpExecArray> {
      const find = () => pattern.exec(output.slice(readUpTo));
      await until(
        () => find() !== null || child.exitCode !== null,
        WITHIN_MS,
        () => `${pattern}\n${output}`,
      );
      const match = find();
      assert.ok(match, `${pattern}\n${output}`);
      readUpTo += match.index + match[0].length;
      return match;
    },
  };
}

/** The command lines that name a file of a pair. */
function listPairProcesses(): string[] {
  const commandLines = readdirSync('/proc').map((pid) => {
    try {
      return readFileSync(`/proc/${pid}/cmdline`, 'utf8');
    } catch {
      return ''; // Not a process, or one that has just ended.
    }
  });
  return commandLines.filter((line) => line.includes(`${home}/sealgate-pair-`));
}

const waitUntilNoProcessRemains = (): Promise<void> =>
  until(
    () => listPairProcesses().length === 0,
    30_000,
    () => listPairProcesses().join('\n'),
  );

describe('the demo pair without etcd', () => {
  it('names the package to install, and leaves no files', async () => {
    const { code, output } = await runDemoPair([], ['PATH=/nonexistent']).ended;
    assert.equal(code, 1);
    assert.match(output, /needs etcd.*apt-get install etcd-server/s);
    assert.deepEqual(readdirSync(home), ['sealgate.yaml']);
  });
});

describe('the demo pair with an etcd that does not start', () => {
  it('fails with the error message of etcd', async (t) => {
    const folder = mkdtempSync(join(scratch, 'bin-'));
    chmodSync(folder, 0o755);
    const script = '[ "$1" = --version ] && echo "etcd Version: 3.5.37" && exit\necho "the disk is on fire"';
    writeFileSync(join(folder, 'etcd'), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
    t.after(() => {
      for (const name of readdirSync(home).filter((entry) => entry.startsWith('sealgate-pair-')))
        rmSync(join(home, name), { recursive: true });
    });
    const { code, output } = await runDemoPair([], [`PATH=${folder}:${process.env.PATH}`]).ended;
    assert.equal(code, 1);
    assert.match(output, /cluster init .*failed:.*was not created.*etcd has ended: the disk is on fire/s);
  });
});

describe('the demo pair', () => {
  let pair: ReturnType<typeof runDemoPair>;

  /** Waits until both gateways hold messages: the sender alternates, and the receiver defers each for seconds. */
  async function waitUntilMailFlows(): Promise<void> {
    const readAcceptedCount = async () =>
      Number((await pair.waitForOutput(/accepted (\d+) +delivered [1-9]/))[1]);
    const initialCount = await readAcceptedCount();
    while ((await readAcceptedCount()) < initialCount + 4);
  }

  it('prints two admin URLs and a password that is enough to sign in', async () => {
    pair = runDemoPair(['--json']);
    const url = /http:\/\/gateway-\d\.localhost:(\d+)\/ +process (\d+)/;
    const gateways = [await pair.waitForOutput(url), await pair.waitForOutput(url)];
    const [, name, password] = await pair.waitForOutput(/name (\S+), password (\S+)\n/);
    for (const [, port, pid] of gateways) {
      assert.doesNotMatch(readFileSync(`/proc/${pid}/status`, 'utf8'), /^Uid:\s+0\s/m);
      const signIn = await fetch(`http://127.0.0.1:${port}/trpc/session.signIn`, {
        method: 'POST',
        headers: { 'content-type': 'application/json', 'x-sealgate-request': 'test' },
        body: JSON.stringify({ name, password }),
      });
      assert.equal(signIn.status, 200, await signIn.text());
      const [cookie = ''] = signIn.headers.getSetCookie().map((text) => text.split(';')[0]);
      const status = await fetch(`http://127.0.0.1:${port}/trpc/cluster.status`, { headers: { cookie } });
      assert.match(await status.text(), /"role":"witness"/);
    }
  });

  it('shows the takeover after a key press has crashed the first gateway, which then rejoins', async () => {
    await waitUntilMailFlows();
    pair.child.stdin.write('1');
    const [, count] = await pair.waitForOutput(/gateway-1 has crashed with ([1-9]\d*) undelivered/);
    await pair.waitForOutput(
      new RegExp(`Takeover: gateway-2 delivered the ${count} messages? from gateway-1`),
    );
    pair.child.stdin.write('1');
    await pair.waitForOutput(/gateway-1 has rejoined/);
  });

  it('shows the takeover after a command has stopped the second gateway', async () => {
    await waitUntilMailFlows();
    const stop = await runDemoPair(['stop', '2']).ended;
    assert.equal(stop.code, 0);
    assert.equal(stop.output, 'gateway-2 is down.\n');
    const [, count] = await pair.waitForOutput(/gateway-2 has stopped with ([1-9]\d*) undelivered/);
    await pair.waitForOutput(
      new RegExp(`Takeover: gateway-1 delivered the ${count} messages? from gateway-2`),
    );
    const again = await runDemoPair(['crash', '2']).ended;
    assert.equal(again.code, 1);
    assert.equal(again.output, 'Cannot crash gateway-2: it is down.\n');
  });

  it('ends on Ctrl-C with everything delivered, and leaves no process or file', async () => {
    assert.notDeepEqual(listPairProcesses(), []);
    pair.child.kill('SIGINT');
    const { code, stdout, output } = await pair.ended;
    assert.equal(code, 0, output);
    const { accepted, delivered, waiting, unencrypted } = JSON.parse(stdout) as Counts;
    assert.ok(accepted > 10, output);
    assert.deepEqual(
      { delivered, waiting, unencrypted },
      { delivered: accepted, waiting: 0, unencrypted: 0 },
    );
    assert.deepEqual(listPairProcesses(), []);
    assert.deepEqual(readdirSync(home), ['sealgate.yaml']);
    assert.match((await runDemoPair(['start', '1']).ended).output, /No demo pair is running/);
  });

  it('runs again, and fails if both gateways are down with undelivered messages', async () => {
    pair = runDemoPair();
    await waitUntilMailFlows();
    pair.child.stdin.write('12');
    await pair.waitForOutput(/Both gateways are down/);
    pair.child.stdin.write('q');
    const { code, output } = await pair.ended;
    assert.equal(code, 1);
    assert.match(
      output,
      /Not delivered when the demo ended: [1-9]\d* accepted message.*The data and logs remain/s,
    );
    assert.doesNotMatch(output, /Every accepted message/);
    assert.deepEqual(listPairProcesses(), []);
  });

  it('leaves no gateway or etcd behind even if it is killed', async () => {
    pair = runDemoPair();
    await pair.waitForOutput(/Adding gateway-2/);
    assert.ok(listPairProcesses().some((line) => line.includes('--data-dir')));
    pair.child.kill('SIGKILL');
    await waitUntilNoProcessRemains();
  });
});
