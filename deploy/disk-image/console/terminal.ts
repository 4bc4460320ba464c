/** Interactive prompts on this process's terminal. */
import { createInterface } from 'node:readline/promises';
import { Writable } from 'node:stream';
import type { Dialog } from './network-questions.ts';

export interface Terminal extends Dialog {
  /** Prompts without echoing the input. */
  promptSecret(query: string): Promise<string>;
}

/** Returns null if cancelled by Ctrl-C, Ctrl-D or `signal`. Releases the terminal for other programs afterwards. */
export async function withTerminal<T>(
  interact: (terminal: Terminal) => Promise<T>,
  signal?: AbortSignal,
): Promise<T | null> {
  let isSecret = false;
  const output = new Writable({
    write(chunk, _encoding, done) {
      if (!isSecret) process.stdout.write(chunk);
      done();
    },
  });
  const readline = createInterface({
    input: process.stdin,
    output,
    terminal: process.stdin.isTTY,
    historySize: 0,
    signal,
  });
  // Buffers lines that are pasted before their prompt appears.
  const inputLines = readline[Symbol.asyncIterator]();
  const cancelled = new Error('cancelled');
  let isOpen = true;
  readline.once('close', () => {
    isOpen = false;
  });
  readline.on('SIGTSTP', () => {}); // There is no shell to resume a suspended process.
  async function prompt(query: string): Promise<string> {
    if (isOpen) {
      readline.setPrompt(query);
      readline.prompt();
    }
    const { done, value } = await inputLines.next();
    if (done) throw cancelled;
    return value;
  }
  async function promptSecret(query: string): Promise<string> {
    const response = prompt(query);
    isSecret = true;
    const secret = await response;
    isSecret = false;
    console.log();
    return secret;
  }
  try {
    return await interact({ prompt, promptSecret, print: (line) => console.log(line) });
  } catch (error) {
    if (error === cancelled) return null;
    throw error;
  } finally {
    readline.close();
  }
}
