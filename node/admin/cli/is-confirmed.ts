/** Asks the person at the terminal whether to go on. A script is not asked: it has said what it wants. */
import { stderr, stdin } from 'node:process';
import { createInterface } from 'node:readline/promises';

export async function isConfirmed(question: string): Promise<boolean> {
  if (!stdin.isTTY) return true;
  const lines = createInterface({ input: stdin, output: stderr });
  const answer = await lines.question(`${question} [y/N] `);
  lines.close();
  return /^y(es)?$/i.test(answer.trim());
}
