/** Questions at the terminal of this process. */
import { createInterface } from 'node:readline/promises';
import { Writable } from 'node:stream';
import type { Dialog } from './network-questions.ts';

export interface Terminal extends Dialog {
  /** What is typed is not shown. */
  askSecret(query: string): Promise<string>;
}

/** Null: broken off by Ctrl-C, Ctrl-D or `signal`. Afterwards the terminal is free for another program. */
export async function atTerminal<T>(
  talk: (terminal: Terminal) => Promise<T>,
  signal?: AbortSignal,
): Promise<T | null> {
  let isSecret = false;
  const output = new Writable({
    write(chunk, _encoding, done) {
      if (!isSecret) process.stdout.write(chunk);
      done();
    },
  });
  const lines = createInterface({
    input: process.stdin,
    output,
    terminal: process.stdin.isTTY,
    historySize: 0,
    signal,
  });
  // Keeps lines that are pasted before their question is asked.
  const typed = lines[Symbol.asyncIterator]();
  const brokenOff = new Error('broken off');
  let isOpen = true;
  lines.once('close', () => {
    isOpen = false;
  });
  lines.on('SIGTSTP', () => {}); // There is no shell that could bring it back.
  async function ask(query: string): Promise<string> {
    if (isOpen) {
      lines.setPrompt(query);
      lines.prompt();
    }
    const { done, value } = await typed.next();
    if (done) throw brokenOff;
    return value;
  }
  async function askSecret(query: string): Promise<string> {
    const response = ask(query);
    isSecret = true;
    const secret = await response;
    isSecret = false;
    console.log();
    return secret;
  }
  try {
    return await talk({ ask, askSecret, say: (line) => console.log(line) });
  } catch (error) {
    if (error === brokenOff) return null;
    throw error;
  } finally {
    lines.close();
  }
}
