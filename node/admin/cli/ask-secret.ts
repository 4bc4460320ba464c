/** Asks for a secret at the prompt, without showing what is typed. Programs write it into the standard input. */
import { createInterface } from 'node:readline/promises';
import { Writable } from 'node:stream';
import { UsageError } from './command.ts';

export async function askSecret(question: string): Promise<string> {
  const { stdin, stderr } = process;
  const unseen = new Writable({ write: (_chunk, _encoding, done) => done() });
  const lines = createInterface({ input: stdin, output: unseen, terminal: stdin.isTTY === true });
  if (stdin.isTTY) stderr.write(`${question}: `);
  try {
    const closed = new Promise<never>((_, reject) => {
      lines.once('close', () => reject(new UsageError('nothing was typed')));
    });
    const secret = await Promise.race([lines.question(''), closed]);
    if (secret === '') throw new UsageError('nothing was typed');
    return secret;
  } finally {
    lines.close();
    if (stdin.isTTY) stderr.write('\n');
  }
}
