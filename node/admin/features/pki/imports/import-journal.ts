/**
 * How far a mass import came, on disk: when the gateway was restarted in between and the same file is given again, it goes on
 * from there. Only what the report says is kept, never the file, which holds private keys, nor a password.
 *
 * Shape:  `<folder>/<SHA-256 of the file>.jsonl`: a line about the import, then one for each file that is through. A line that
 *         a crash has cut off counts for nothing: its file is imported once more, and found as known.
 */

import { createHash } from 'node:crypto';
import { appendFileSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import { FILE_MODE, FOLDER_MODE } from '#node/platform/files/modes.ts';
import type { JobEntry } from './imports-types.ts';

const JOURNALS_MAX = 10; // Of imports that nobody has gone on with; the latest ones.
const KEPT_MS = 30 * 86_400_000; // Who has not come back by then has imported the file elsewhere.

const headSchema = z.object({ fileName: z.string(), startedAtMs: z.number() });

export interface InterruptedImport {
  /** SHA-256 of the file. */
  readonly file: string;
  readonly fileName: string;
  readonly startedAtMs: number;
  /** Files in it that are through. */
  readonly files: number;
}

const entrySchema = z.object({
  file: z.string(),
  what: z.enum(['certificate', 'authority', 'private-key', 'openpgp-key', 'unreadable']),
  name: z.string(),
  outcome: z.enum(['new', 'imported', 'already-known', 'refused']),
  note: z.string(),
  id: z.string().nullable(),
  about: z
    .object({
      fingerprint: z.string(),
      addresses: z.array(z.string()),
      issuer: z.string(),
      notBeforeMs: z.number(),
      notAfterMs: z.number().nullable(),
    })
    .exactOptional(),
});
const fileSchema = z.object({ at: z.number().int(), entries: z.array(entrySchema) });

export interface ImportJournal {
  /** SHA-256 of the file. */
  readonly file: string;
  /** What became of the file at this place of the ZIP; null: it is still to be imported, or was refused. */
  done(at: number): readonly JobEntry[] | null;
  add(at: number, entries: readonly JobEntry[]): void;
  /** The import is through. */
  remove(): void;
}

export function openJournal(
  folder: string,
  bytes: Uint8Array,
  head: z.infer<typeof headSchema>,
): ImportJournal {
  const file = createHash('sha256').update(bytes).digest('hex');
  const path = join(folder, `${file}.jsonl`);
  const files = new Map(readJournal(path)?.files.map(({ at, entries }) => [at, entries]));
  const append = (line: object): void =>
    appendFileSync(path, `${JSON.stringify(line)}\n`, { mode: FILE_MODE });
  mkdirSync(folder, { recursive: true, mode: FOLDER_MODE });
  if (files.size === 0) {
    rmSync(path, { force: true });
    append(head);
  } else append({}); // Ends a line that was cut off.
  for (const old of namesIn(folder).slice(JOURNALS_MAX)) rmSync(join(folder, old), { force: true });
  return {
    file,
    done(at) {
      const entries = files.get(at);
      // A password may be the right one now.
      return entries && !entries.some(({ outcome }) => outcome === 'refused') ? entries : null;
    },
    add: (at, entries) => append({ at, entries }),
    remove: () => rmSync(path, { force: true }),
  };
}

/** Imports that have not come to their end, the latest first. */
export function interruptedImports(folder: string, nowMs: number): InterruptedImport[] {
  return namesIn(folder).flatMap((name) => {
    const journal = readJournal(join(folder, name));
    if (!journal || journal.head.startedAtMs < nowMs - KEPT_MS) {
      rmSync(join(folder, name), { force: true });
      return [];
    }
    const { fileName, startedAtMs } = journal.head;
    const files = new Set(journal.files.map(({ at }) => at)).size;
    return [{ file: name.slice(0, -'.jsonl'.length), fileName, startedAtMs, files }];
  });
}

/** The latest first. */
function namesIn(folder: string): string[] {
  if (!existsSync(folder)) return [];
  const changedAt = (name: string): number => statSync(join(folder, name)).mtimeMs;
  return readdirSync(folder)
    .filter((name) => /^[0-9a-f]{64}\.jsonl$/.test(name))
    .sort((a, b) => changedAt(b) - changedAt(a));
}

function readJournal(path: string) {
  if (!existsSync(path)) return null;
  const [first, ...rest] = readFileSync(path, 'utf8').split('\n').map(parsed);
  const head = headSchema.safeParse(first).data;
  return head ? { head, files: rest.flatMap((line) => fileSchema.safeParse(line).data ?? []) } : null;
}

function parsed(line: string): unknown {
  try {
    return JSON.parse(line);
  } catch {
    return null;
  }
}
