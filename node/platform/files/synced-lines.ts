/**
 * A durable, append-only JSON Lines file with group commit: concurrent appends share one fdatasync.
 *
 * A torn last line was never acknowledged and is ignored. After a failed write, as on a full disk, the next append
 * tries again. After a failed sync all later appends reject, because a later successful sync would prove nothing.
 */

import { type FileHandle, open, rm } from 'node:fs/promises';
import { dirname } from 'node:path';
import { syncFolder } from './atomic/sync-folder.ts';
import { FILE_MODE } from './modes.ts';
import { readTextIfExists } from './read-if-exists.ts';
import { replaceStreamed } from './write-streamed.ts';

export class SyncedLines {
  readonly #path: string;
  #file: FileHandle | null = null;
  #pendingLines: string[] = [];
  #running: Promise<void> | null = null;
  #next: Promise<void> | null = null;
  #syncError: unknown = null;

  constructor(path: string) {
    this.#path = path;
  }

  /** Parses the complete lines, skipping corrupt ones. */
  read(): unknown[] {
    const text = readTextIfExists(this.#path) ?? '';
    return text
      .slice(0, text.lastIndexOf('\n') + 1)
      .split('\n')
      .flatMap((line) => (line === '' ? [] : parseLine(line)));
  }

  append(...values: readonly unknown[]): Promise<void> {
    for (const value of values) this.#pendingLines.push(JSON.stringify(value));
    const previous = this.#running ?? Promise.resolve();
    this.#next ??= previous
      .catch(() => {})
      .then(() => {
        this.#next = null;
        this.#running = this.#write();
        return this.#running;
      });
    return this.#next;
  }

  async #write(): Promise<void> {
    const lines = this.#pendingLines;
    this.#pendingLines = [];
    if (lines.length === 0) return;
    if (this.#syncError !== null) throw this.#syncError;
    this.#file ??= await this.#open();
    const file = this.#file;
    try {
      await file.appendFile(`${lines.join('\n')}\n`);
    } catch (error) {
      this.#file = null; // Part of a line may have been written. Reopening terminates it.
      await file.close();
      throw error;
    }
    try {
      await file.datasync();
    } catch (error) {
      this.#syncError = error;
      throw error;
    }
  }

  /** Terminates a line truncated by a crash, so that it does not swallow the next one. */
  async #open(): Promise<FileHandle> {
    const file = await open(this.#path, 'a+', FILE_MODE);
    const { size } = await file.stat();
    if (size > 0) {
      const last = Buffer.alloc(1);
      await file.read(last, 0, 1, size - 1);
      if (last[0] !== 0x0a) await file.appendFile('\n');
    }
    syncFolder(dirname(this.#path));
    return file;
  }

  /** Replaces the file's contents. Nothing may be appended in the meantime. */
  async rewrite(values: readonly unknown[]): Promise<void> {
    await this.close();
    if (values.length === 0) {
      await rm(this.#path, { force: true });
      return;
    }
    const text = values.map((value) => `${JSON.stringify(value)}\n`).join('');
    await replaceStreamed(this.#path, [Buffer.from(text)], '.new');
    syncFolder(dirname(this.#path));
  }

  async close(): Promise<void> {
    await (this.#next ?? this.#running ?? Promise.resolve()).catch(() => {});
    await this.#file?.close();
    this.#file = null;
    this.#running = null;
  }
}

function parseLine(line: string): unknown[] {
  try {
    return [JSON.parse(line)];
  } catch {
    return [];
  }
}
