/**
 * Searches a process's memory and files for words, as plain text or base64. Only for processes that the test itself has
 * started. Linux only.
 */
import { closeSync, openSync, readdirSync, readFileSync, readSync } from 'node:fs';
import { join } from 'node:path';
import { readIfExists } from '#node/platform/files/read-if-exists.ts';

const PIECE_BYTES = 16 * 1024 * 1024;
const AROUND_BYTES = 60;

/** A process followed by all its descendants. */
export function withChildren(pid: number): number[] {
  const children = readdirSync('/proc').filter((name) => /^\d+$/.test(name) && readParent(name) === pid);
  return [pid, ...children.flatMap((child) => withChildren(Number(child)))];
}

/** 0 if the process has exited. */
function readParent(pid: string): number {
  try {
    return Number(/^PPid:\s*(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]);
  } catch {
    return 0;
  }
}

/** The process's arguments; empty if it has exited. */
export function readCommand(pid: number): string[] {
  try {
    return readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0');
  } catch {
    return [];
  }
}

/** A word's base64 form depends on its alignment, and its first and last characters depend on the neighbouring bytes. */
function listEncodings(word: string): Buffer[] {
  const plain = Buffer.from(word);
  const encoded = [0, 1, 2].map((before) => {
    const text = Buffer.concat([Buffer.alloc(before), plain]).toString('base64');
    return Buffer.from(text.slice(before === 0 ? 0 : before + 1, -4));
  });
  return [plain, Buffer.from(word, 'utf16le'), ...encoded];
}

/** Each word that is found, with its context. */
export function tracesIn(bytes: Buffer, words: readonly string[]): string[] {
  return words.flatMap((word) =>
    listEncodings(word).flatMap((form) => {
      const at = bytes.indexOf(form);
      if (at < 0) return [];
      const around = bytes.subarray(Math.max(0, at - AROUND_BYTES), at + form.length + AROUND_BYTES);
      return [`${word}: ${around.toString('latin1').replace(/[^ -~]/g, '.')}`];
    }),
  );
}

/** Searches all writable memory. Finds nothing if the process has exited. */
export function tracesInMemory(pid: number, words: readonly string[]): string[] {
  const found: string[] = [];
  let memory = -1;
  try {
    memory = openSync(`/proc/${pid}/mem`, 'r');
    for (const line of readFileSync(`/proc/${pid}/maps`, 'utf8').split('\n')) {
      const [, from = '0', to = '0'] = /^([0-9a-f]+)-([0-9a-f]+) rw/.exec(line) ?? [];
      const end = Number.parseInt(to, 16);
      for (let at = Number.parseInt(from, 16); at < end; at += PIECE_BYTES)
        found.push(...tracesIn(memoryAt(memory, at, Math.min(PIECE_BYTES + 100, end - at)), words));
    }
  } catch (error) {
    if (!['ENOENT', 'ESRCH'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error;
  } finally {
    if (memory >= 0) closeSync(memory);
  }
  return found;
}

const piece = Buffer.allocUnsafeSlow(PIECE_BYTES + 100);

/** The result is valid until the next call, and is empty if the region has been unmapped. */
function memoryAt(memory: number, at: number, sizeBytes: number): Buffer {
  try {
    return piece.subarray(0, readSync(memory, piece, 0, sizeBytes, at));
  } catch {
    return piece.subarray(0, 0);
  }
}

export function tracesInFolder(folder: string, words: readonly string[]): string[] {
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .flatMap(({ parentPath, name }) => {
      const traces = tracesIn(
        Buffer.concat([Buffer.from(name), readIfExists(join(parentPath, name)) ?? Buffer.alloc(0)]),
        words,
      );
      return traces.map((trace) => `${name}: ${trace}`);
    });
}
