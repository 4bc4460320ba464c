/**
 * Runs a test file in network, mount, IPC and PID namespaces of its own. It can then use any address and port, has its own
 * `/etc/hosts`, and leaves no process or interface behind. Needs root.
 */
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { describe, it } from 'node:test';

const NAMESPACES = ['--net', '--mount', '--ipc', '--pid', '--fork', '--kill-child', '--mount-proc'];
/** The shell is process 1, and reaps orphans such as etcd. */
const INIT = ['/bin/sh', '-c', '"$@"; exit $?', 'init'];

/** Outside, `define`'s tests appear as one test, whose diagnostics are their results. */
export function describeInOwnNetwork(
  title: string,
  file: string,
  hosts: Record<string, string>,
  define: () => void,
): void {
  if (process.env.SEALGATE_TEST_OWN_NETWORK !== undefined) {
    mkdirSync('/run/netns', { recursive: true });
    execFileSync('mount', ['-t', 'tmpfs', 'tmpfs', '/run/netns']);
    const lines = Object.entries({ localhost: '127.0.0.1', ...hosts }).map(([name, ip]) => `${ip} ${name}\n`);
    writeFileSync('/run/netns/.hosts', lines.join(''));
    execFileSync('mount', ['--bind', '/run/netns/.hosts', '/etc/hosts']);
    execFileSync('ip', ['link', 'set', 'lo', 'up']);
    describe(title, define);
    return;
  }
  it(title, async (t) => {
    const { NODE_TEST_CONTEXT: _, SEALGATE_TEST_BROWSER: __, ...env } = process.env;
    const node = [process.execPath, '--test-reporter=spec', '--test-force-exit', file];
    const child = spawn('setpriv', ['--pdeathsig', 'KILL', 'unshare', ...NAMESPACES, ...INIT, ...node], {
      env: { ...env, SEALGATE_TEST_OWN_NETWORK: '1' },
      stdio: ['ignore', 'pipe', 'pipe'],
      signal: t.signal,
      killSignal: 'SIGKILL',
    });
    const output: string[] = [];
    for (const input of [child.stdout, child.stderr])
      createInterface({ input }).on('line', (line) => output.push(line));
    const [code] = await once(child, 'close');
    // The failures come first, because the runner's summary shows only the beginning.
    const failuresAt = Math.max(0, output.indexOf('✖ failing tests:'));
    assert.equal(code, 0, [...output.slice(failuresAt), ...output.slice(0, failuresAt)].join('\n'));
    assert.match(output.join('\n'), /^ℹ pass [1-9]/m);
    for (const line of output.filter((text) => /^ +[✔ℹ]/.test(text))) t.diagnostic(line.trim());
  });
}
