/**
 * The token of a join. Behind the command every user of the machine reads it in the list of processes; so it comes from
 * a file, from standard input, or is asked for.
 */
import { readFileSync } from 'node:fs';
import { createInterface } from 'node:readline/promises';
import { Writable } from 'node:stream';
import { text } from 'node:stream/consumers';
import type { CommandContext } from './command.ts';

/** Of a command with the option `token-file`; empty when none was given. */
export async function givenToken({ words: [, word], options }: CommandContext): Promise<string> {
  const file = options['token-file'];
  if (typeof file === 'string' && file !== '-') return readFileSync(file, 'utf8').trim();
  if (word !== undefined && file === undefined) return word;
  return (await (process.stdin.isTTY ? typed() : text(process.stdin))).trim();
}

/** Without an echo. */
async function typed(): Promise<string> {
  process.stderr.write('Token: ');
  const silent = new Writable({ write: (_piece, _encoding, done) => done() });
  const line = createInterface({ input: process.stdin, output: silent, terminal: true });
  try {
    return await line.question('');
  } finally {
    line.close();
    process.stderr.write('\n');
  }
}
