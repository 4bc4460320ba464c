/** Compresses one file with a command such as `xz -1` or `7z -m0=LZMA`. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

export function pack(command: string, input: Buffer): Buffer {
  const [program = '', ...options] = command.split(' ');
  if (program !== '7z') return execFileSync(program, options, { input });
  const cwd = mkdtempSync(join(tmpdir(), 'decompression-'));
  try {
    execFileSync(program, ['a', '-sifile', ...options, 'packed.7z'], { input, cwd });
    return readFileSync(join(cwd, 'packed.7z'));
  } finally {
    rmSync(cwd, { recursive: true });
  }
}
