/**
 * Overwrites expired lines of trace journals with spaces. As in an erasure, the files keep their inodes and sizes, so
 * their writers and the checkpoints of their readers are not affected. Rotation frees the space.
 */
import { existsSync, readdirSync, type Stats } from 'node:fs';
import type { FileHandle } from 'node:fs/promises';
import { join } from 'node:path';
import { overwriteLines, withFileForEdit } from '#node/platform/files/overwrite-lines.ts';
import type { TraceExpiry } from './expiry.ts';
import { isBlank } from './journal-tail.ts';

const TIME_PATTERN = /"atMs":(\d+)/;
const MESSAGE_ID_PATTERN = /"(?:spoolId|traceId)":"([^"]+)"/g;

/** Resolves to whether any line remains. Must not overlap with an erasure, which could write a line back. */
export type ExpireJournals = (expiry: TraceExpiry, signal: AbortSignal) => Promise<boolean>;

export function createJournalExpirer(folder: string): ExpireJournals {
  /** The time of each file's oldest line, so that an unchanged file is not read until that expires. */
  let oldestByFile = new Map<string, number>();
  return async (expiry, signal) => {
    const updated = new Map<string, number>();
    const names = existsSync(folder) ? readdirSync(folder) : [];
    for (const name of names.filter((fileName) => fileName.endsWith('.jsonl'))) {
      signal.throwIfAborted();
      await withFileForEdit(join(folder, name), async (file) => {
        const stats = await file.stat();
        const key = `${stats.ino} ${stats.size} ${stats.mtimeMs}`;
        const oldestMs = oldestByFile.get(key) ?? Number.NEGATIVE_INFINITY;
        updated.set(key, oldestMs < expiry.beforeMs ? await expireLines(file, stats, expiry) : oldestMs);
      });
    }
    oldestByFile = updated;
    return [...updated.values()].some(Number.isFinite);
  };
}

/** Returns the time of the oldest remaining line, or infinity. */
async function expireLines(
  file: FileHandle,
  { size, mtimeMs }: Stats,
  { beforeMs, pendingSpoolIds }: TraceExpiry,
): Promise<number> {
  let oldestMs = Number.POSITIVE_INFINITY;
  const mentionsPendingMessage = (line: string): boolean =>
    [...line.matchAll(MESSAGE_ID_PATTERN)].some(([, id = '']) => pendingSpoolIds.has(id));
  /** `defaultMs` is used if a crash has cut off the line's timestamp. */
  function hasExpired(line: string, defaultMs: number): boolean {
    if (isBlank(line)) return false;
    const atMs = Number(TIME_PATTERN.exec(line)?.[1] ?? defaultMs);
    if (atMs < beforeMs && !mentionsPendingMessage(line)) return true;
    oldestMs = Math.min(oldestMs, atMs);
    return false;
  }
  const { offset } = await overwriteLines(file, 0, size, (line) => (hasExpired(line, 0) ? '' : null));
  // An unterminated last line is either being written, or was left by a crash.
  const rest = Buffer.alloc(size - offset);
  await file.read(rest, 0, rest.length, offset);
  const lastLine = rest.toString().replace(/\d+$/, ''); // Trailing digits may be a truncated timestamp.
  if (hasExpired(lastLine, mtimeMs)) await file.write(rest.fill(' '), 0, rest.length, offset);
  return oldestMs;
}
