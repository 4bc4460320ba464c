/** Prompts at the terminal. */
import { createInterface } from 'node:readline/promises';
import { Writable } from 'node:stream';
import { UsageError } from './command.ts';

/** Reads a line without echoing it. Scripts write it to standard input. */
export async function promptSecret(label: string): Promise<string> {
  const { stdin, stderr } = process;
  const discard = new Writable({ write: (_chunk, _encoding, done) => done() });
  const lines = createInterface({ input: stdin, output: discard, terminal: stdin.isTTY === true });
  if (stdin.isTTY) stderr.write(`${label}: `);
  try {
    const closed = new Promise<string>((resolve) => lines.once('close', () => setImmediate(resolve, '')));
    const secret = await Promise.race([lines.question(''), closed]);
    if (secret === '') throw new UsageError('nothing was entered');
    return secret;
  } finally {
    lines.close();
    if (stdin.isTTY) stderr.write('\n');
  }
}

/** Returns null for an empty answer, and without a terminal. Asks again after any other answer that is not a choice. */
export async function promptChoice<Choice extends string>(
  question: string,
  choices: readonly Choice[],
): Promise<Choice | null> {
  if (!process.stdin.isTTY) return null;
  const lines = createInterface({ input: process.stdin, output: process.stderr });
  try {
    for (;;) {
      const answer = (await lines.question(question).catch(() => '')).trim().toLowerCase();
      const choice = choices.find((candidate) => candidate === answer);
      if (choice || answer === '') return choice ?? null;
    }
  } finally {
    lines.close();
  }
}

/** Scripts are not prompted: without a terminal, the answer is yes. */
export async function confirm(question: string): Promise<boolean> {
  if (!process.stdin.isTTY) return true;
  const lines = createInterface({ input: process.stdin, output: process.stderr });
  const answer = await lines.question(`${question} [y/N] `);
  lines.close();
  return /^y(es)?$/i.test(answer.trim());
}
