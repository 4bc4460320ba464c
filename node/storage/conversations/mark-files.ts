/**
 * The files that record protected conversations, named `<year>-<month>.<random>`, with one number per line, which is the
 * digest of a thread key followed by four bits of marks.
 *
 * Only the process that created a file appends to it. Every copy of it, on another gateway or in a backup, is therefore a
 * prefix of the same text, and the longer copy is always the better one.
 */
import { hash, randomBytes } from 'node:crypto';
import { createReadStream, existsSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { ConversationFlags } from '#domain/policy/planning/conversation-marks.ts';

const RETENTION_MONTHS = 24;
const SHORT_RETENTION_MONTHS = 2;
const FILE_NAME = /^\d{4}-\d\d\.[0-9a-f]{16}$/;
const MARKS_RANGE = 16;

/** Returns the marks (flags that say how a conversation is protected) of each thread key. */
export type FindMarks = (keys: readonly string[]) => Promise<ConversationFlags[]>;

/** 48 bits. A collision can only add protection. */
export const keyDigest = (key: string): number =>
  Number.parseInt(hash('sha256', key.toLowerCase()).slice(0, 12), 16);

export const toEntry = (digest: number, marks: ConversationFlags): number => digest * MARKS_RANGE + marks;
export const entryDigest = (entry: number): number => Math.floor(entry / MARKS_RANGE);
export const entryMarks = (entry: number): ConversationFlags => entry % MARKS_RANGE;

export const formatMonth = (atMs: number): string => new Date(atMs).toISOString().slice(0, 7);
/** A file expires by its name, so one for short-lived marks is named after an earlier month. */
export function formatShortLivedMonth(atMs: number): string {
  const date = new Date(atMs);
  return formatMonth(
    Date.UTC(date.getUTCFullYear(), date.getUTCMonth() - RETENTION_MONTHS + SHORT_RETENTION_MONTHS),
  );
}

export const newFileName = (month: string): string => `${month}.${randomBytes(8).toString('hex')}`;
export const isMarkFile = (name: string): boolean => FILE_NAME.test(name);

/** A flag file that exists until the `peer` process has fetched the marks recorded elsewhere while it was down. */
export const catchingUpFlagPath = (folder: string): string => join(folder, 'behind');

/** A flag file that exists while a failed gateway's messages await takeover. They may start conversations. */
export const takeoverFlagPath = (folder: string): string => join(folder, 'awaiting-takeover');

export function isExpired(name: string, nowMs: number): boolean {
  const now = new Date(nowMs);
  return name < formatMonth(Date.UTC(now.getUTCFullYear(), now.getUTCMonth() - RETENTION_MONTHS));
}

export const fileSize = (path: string): number => statSync(path, { throwIfNoEntry: false })?.size ?? 0;

/** By name, the latest month first. */
export function fileSizes(folder: string): Map<string, number> {
  const names = existsSync(folder) ? readdirSync(folder).filter(isMarkFile).sort().reverse() : [];
  return new Map(names.map((name) => [name, fileSize(join(folder, name))]));
}

/** Reads the complete lines from `start` on, and returns the offset after the last. */
export async function readEntries(
  path: string,
  start: number,
  onEntry: (entry: number) => void,
): Promise<number> {
  let offset = start;
  let rest = '';
  for await (const chunk of createReadStream(path, { start, encoding: 'latin1' })) {
    const lines = `${rest}${chunk}`.split('\n');
    rest = lines.pop() ?? '';
    for (const line of lines) {
      offset += line.length + 1;
      const entry = Number(line);
      if (Number.isSafeInteger(entry) && entry > 0) onEntry(entry);
    }
  }
  return offset;
}

/** Searches the files without keeping them in memory, for a dry run. */
export async function searchFiles(folder: string, keys: readonly string[]): Promise<ConversationFlags[]> {
  const digests = keys.map(keyDigest);
  const found = new Map(digests.map((digest) => [digest, 0]));
  for (const name of fileSizes(folder).keys()) {
    await readEntries(join(folder, name), 0, (entry) => {
      const marks = found.get(entryDigest(entry));
      if (marks !== undefined) found.set(entryDigest(entry), marks | entryMarks(entry));
    });
  }
  return digests.map((digest) => found.get(digest) ?? 0);
}
