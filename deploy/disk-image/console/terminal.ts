/** Questions at the terminal of this process. */
import { createInterface } from 'node:readline/promises';
import type { Dialogue } from './network-questions.ts';

/** Null: broken off by Ctrl-C, Ctrl-D or `signal`. Afterwards the terminal is free for another program. */
export async function atTerminal<T>(
  talk: (dialogue: Dialogue) => Promise<T>,
  signal?: AbortSignal,
): Promise<T | null> {
  const lines = createInterface({ input: process.stdin, output: process.stdout, historySize: 0, signal });
  // Keeps lines that are pasted before their question is asked.
  const typed = lines[Symbol.asyncIterator]();
  const brokenOff = new Error('broken off');
  let isOpen = true;
  lines.once('close', () => {
    isOpen = false;
  });
  lines.on('SIGTSTP', () => {}); // There is no shell that could bring it back.
  async function ask(question: string): Promise<string> {
    if (isOpen) {
      lines.setPrompt(question);
      lines.prompt();
    }
    const { done, value } = await typed.next();
    if (done) throw brokenOff;
    return value;
  }
  try {
    return await talk({ ask, say: (line) => console.log(line) });
  } catch (error) {
    if (error === brokenOff) return null;
    throw error;
  } finally {
    lines.close();
  }
}
