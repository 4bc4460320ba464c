/**
 * An append-only file of lines, with size-based rotation.
 *
 * At `fileBytesMax`, `<name>.jsonl` becomes `<name>.1.jsonl`, that one `<name>.2.jsonl`, and so on up to `oldFilesMax`.
 * A reader that sees a new inode starts from the beginning.
 *
 * The file is never synced. A line truncated by a crash is terminated before the next append. File system errors are
 * thrown, and the next append tries again.
 */

import { closeSync, fstatSync, mkdirSync, openSync, readSync, renameSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { FILE_MODE, FOLDER_MODE } from './modes.ts';

const FILE_BYTES_MAX = 32 * 1024 * 1024; // About 80,000 messages per file.
const OLD_FILES_MAX = 7; // 256 MB per process, including the current file.

export interface RotatedFile {
  /** `bytes` must consist of complete lines. */
  append(bytes: Uint8Array): void;
  close(): void;
}

export interface RotatedFileOptions {
  readonly fileBytesMax?: number;
  readonly oldFilesMax?: number;
}

export function openRotatedFile(folder: string, name: string, options: RotatedFileOptions = {}): RotatedFile {
  const { fileBytesMax = FILE_BYTES_MAX, oldFilesMax = OLD_FILES_MAX } = options;
  const filePath = (age: number): string =>
    join(folder, age === 0 ? `${name}.jsonl` : `${name}.${age}.jsonl`);
  let fd = -1;
  let sizeBytes = 0;

  function open(): void {
    try {
      fd = openSync(filePath(0), 'a+', FILE_MODE);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
      mkdirSync(folder, { recursive: true, mode: FOLDER_MODE });
      fd = openSync(filePath(0), 'a+', FILE_MODE);
    }
    sizeBytes = fstatSync(fd).size;
    if (sizeBytes > 0 && readLastByte(fd, sizeBytes) !== 0x0a) sizeBytes += writeSync(fd, '\n'); // Truncated by a crash.
  }

  function rotate(): void {
    closeSync(fd);
    fd = -1;
    for (let age = oldFilesMax; age > 0; age -= 1) {
      try {
        renameSync(filePath(age - 1), filePath(age));
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
      }
    }
    open();
  }

  return {
    append(bytes) {
      if (fd === -1) open();
      if (sizeBytes > 0 && sizeBytes + bytes.length > fileBytesMax) rotate();
      for (let offset = 0; offset < bytes.length;) offset += writeSync(fd, bytes, offset);
      sizeBytes += bytes.length;
    },
    close() {
      if (fd !== -1) closeSync(fd);
      fd = -1;
    },
  };
}

function readLastByte(fd: number, sizeBytes: number): number {
  const byte = Buffer.alloc(1);
  readSync(fd, byte, 0, 1, sizeBytes - 1);
  return byte[0]!;
}
