/** Reads the messages in eml files, mbox files and folders of them, one at a time. Unreadable files also yield an entry. */

import { closeSync, openSync, readdirSync, readFileSync, readSync, realpathSync, statSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';
import { isMbox, type MboxQuoting, readMboxMessages } from '#domain/formats/mime/mbox.ts';
import { MESSAGE_BYTES_MAX } from '#node/admin/features/mail/ediscovery/archive-limits.ts';
import { failureMessage } from '../core/errors.ts';

const CHUNK_BYTES = 1024 * 1024;
const MORK_START = '// <!-- <mdb:mork';
const THUNDERBIRD_FILES = ['msgFilterRules.dat', 'popstate.dat', 'filterlog.html', 'junklog.html'];
const TOO_LARGE = `larger than ${MESSAGE_BYTES_MAX / 1024 / 1024} MB`;

export type ArchiveEntry = {
  readonly source: string;
  /** Its position in an mbox file, from 1. */
  readonly number?: number;
} & (
  | {
      readonly message: Buffer;
      /** The relative path for its copy. It is unique among the entries. */
      readonly name: string;
    }
  | {
      readonly problem: string;
      /** The file is known to hold no messages, so nothing is missing. */
      readonly isSkipped?: true;
    }
);

export function* readArchive(paths: readonly string[], quoting: MboxQuoting): Generator<ArchiveEntry> {
  const names = paths.map((path) => basename(resolve(path)));
  const isAmbiguous = new Set(names).size < names.length;
  for (const [i, path] of paths.entries())
    yield* readEntries(path, join(isAmbiguous ? String(i + 1) : '', names[i] ?? ''), quoting, []);
}

function* readEntries(
  source: string,
  name: string,
  quoting: MboxQuoting,
  parents: readonly string[],
): Generator<ArchiveEntry> {
  try {
    const stats = statSync(source);
    if (stats.isDirectory()) {
      const realPath = realpathSync(source);
      if (parents.includes(realPath)) return yield { source, problem: 'a link to a folder that contains it' };
      for (const child of readdirSync(source).sort())
        yield* readEntries(join(source, child), join(name, child), quoting, [...parents, realPath]);
    } else if (!stats.isFile()) {
      yield { source, problem: 'not a regular file' };
    } else if (isMboxFile(source)) {
      yield* readMbox(source, name, quoting);
    } else if (stats.size === 0 && !/\.eml$/i.test(source)) {
      yield { source, problem: 'empty', isSkipped: true };
    } else if (isThunderbirdMetadata(source)) {
      yield { source, problem: 'a Thunderbird index or settings file', isSkipped: true };
    } else {
      yield stats.size > MESSAGE_BYTES_MAX
        ? { source, problem: TOO_LARGE }
        : { source, message: readFileSync(source), name };
    }
  } catch (error) {
    if (!(error instanceof Error && 'syscall' in error)) throw error;
    yield { source, problem: failureMessage(error) ?? error.message };
  }
}

function* readMbox(source: string, name: string, quoting: MboxQuoting): Generator<ArchiveEntry> {
  let number = 0;
  for (const message of readMboxMessages(readChunks(source), quoting, MESSAGE_BYTES_MAX)) {
    number += 1;
    const file = `${String(number).padStart(6, '0')}.eml`;
    yield message
      ? { source, number, message, name: join(name, file) }
      : { source, number, problem: TOO_LARGE };
  }
}

function isMboxFile(path: string): boolean {
  const [start] = readChunks(path);
  return start !== undefined && isMbox(start);
}

function isThunderbirdMetadata(path: string): boolean {
  if (THUNDERBIRD_FILES.includes(basename(path))) return true;
  if (!path.endsWith('.msf')) return false;
  const [start] = readChunks(path);
  return start?.toString('latin1', 0, MORK_START.length) === MORK_START;
}

function* readChunks(path: string): Generator<Buffer> {
  const file = openSync(path, 'r');
  try {
    for (;;) {
      const chunk = Buffer.allocUnsafe(CHUNK_BYTES);
      const length = readSync(file, chunk);
      if (length === 0) return;
      yield chunk.subarray(0, length);
    }
  } finally {
    closeSync(file);
  }
}
