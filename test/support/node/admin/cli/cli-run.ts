/** Runs the command line inside the test's process, and captures its output and exit code. */
import assert from 'node:assert/strict';
import { format } from 'node:util';
import { runCommandLine } from '#node/admin/cli/command-line.ts';

export interface CliRunResult {
  readonly code: number;
  readonly out: string;
  readonly err: string;
}

export type Cli = (...words: readonly string[]) => Promise<CliRunResult>;

/** `commonOptions` are options for every call. Only one call may run at a time, because it takes over the console. */
export function cli(...commonOptions: readonly string[]): Cli {
  return async (...words) => {
    const { log, error } = console;
    let out = '';
    let err = '';
    console.log = (...args: unknown[]) => {
      out += `${format(...args)}\n`;
    };
    console.error = (...args: unknown[]) => {
      err += `${format(...args)}\n`;
    };
    try {
      const code = await runCommandLine([...words, ...commonOptions]);
      return { code, out, err };
    } finally {
      Object.assign(console, { log, error });
    }
  };
}

/** The output of a call that must succeed. */
export async function expectSuccess(result: Promise<CliRunResult>): Promise<string> {
  const { code, out, err } = await result;
  assert.equal(code, 0, `${err}\n${out}`);
  return out;
}

/** What a call with `--json` printed. */
export async function json<T>(result: Promise<CliRunResult>): Promise<T> {
  return JSON.parse(await expectSuccess(result)) as T;
}
