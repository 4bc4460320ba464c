/** Runs a `sealgate` command with a gateway's settings, so that a test can watch its output and kill it. */
import { spawn } from 'node:child_process';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { until } from '#test/support/gateway/until.ts';
import { PROGRAM } from '#test/support/program.ts';

const WITHIN_MS = 240_000;

export interface RunningCommand {
  /** The output so far, stdout and stderr combined. */
  output(): string;
  /** Waits until the output matches. */
  waitForOutput(what: RegExp): Promise<RegExpExecArray>;
  /** The exit code, or null if it was killed. */
  readonly ended: Promise<number | null>;
  /** Kills it immediately, as if the terminal were lost, so that it cannot print anything. */
  kill(): Promise<void>;
}

export function runningCommand(on: Gateway, ...words: readonly string[]): RunningCommand {
  const line = [PROGRAM, ...words, '--config', on.settingsFile];
  const child = spawn(process.execPath, line, { stdio: ['ignore', 'pipe', 'pipe'] });
  let output = '';
  for (const stream of [child.stdout, child.stderr]) {
    stream.on('data', (piece: Buffer) => {
      output += piece.toString('utf8');
    });
  }
  const ended = new Promise<number | null>((resolve) => child.once('close', resolve));
  return {
    output: () => output,
    ended,
    async waitForOutput(what) {
      await until(
        () => what.test(output),
        WITHIN_MS,
        () => output,
      );
      return what.exec(output)!;
    },
    async kill() {
      child.kill('SIGKILL');
      await ended;
    },
  };
}
