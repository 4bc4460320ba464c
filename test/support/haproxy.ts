/** The real HAProxy, running a given configuration. */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { until } from './gateway/until.ts';
import type { SubnetMachine } from './subnet.ts';

export interface RunningHaproxy {
  /** By `proxy/server`: the state and the result of the last check, such as `UP L7OK`. */
  servers(): Promise<Record<string, string>>;
  stop(): Promise<void>;
}

/** Throws if HAProxy has so much as a warning about the configuration. */
export async function runHaproxy(
  configuration: string,
  machine?: Pick<SubnetMachine, 'command'>,
): Promise<RunningHaproxy> {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-haproxy-'));
  const file = join(folder, 'haproxy.cfg');
  const socket = join(folder, 'stats.sock');
  writeFileSync(file, `global\n    stats socket ${socket}\n${configuration}`);
  execFileSync('/usr/sbin/haproxy', ['-c', '-dW', '-f', file], { stdio: 'pipe' });
  const [program, args] = machine?.command('/usr/sbin/haproxy', '-db', '-f', file) ?? [
    '/usr/sbin/haproxy',
    ['-db', '-f', file],
  ];
  const child = spawn(program, args, { stdio: ['ignore', 'ignore', 'pipe'] });
  const exited = once(child, 'exit');
  let output = '';
  child.stderr.on('data', (piece) => {
    output += piece;
  });
  async function servers(): Promise<Record<string, string>> {
    const [names = [], ...rows] = (await text(connect(socket).end('show stat -1 4 -1\n')))
      .trim()
      .split('\n')
      .map((line) => line.split(','));
    const status = names.indexOf('status');
    const check = names.indexOf('check_status');
    const lastResult = (row: string[]) => row[check]?.replace('* ', ''); // The star marks a check in progress.
    return Object.fromEntries(
      rows.map((row) => [`${row[0]}/${row[1]}`, `${row[status]} ${lastResult(row)}`]),
    );
  }
  await until(
    async () => (await servers().catch(() => null)) !== null,
    10_000,
    () => output,
  );
  return {
    servers,
    async stop() {
      child.kill();
      await exited;
      rmSync(folder, { recursive: true, force: true });
    },
  };
}
