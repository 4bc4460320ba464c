/**
 * Reads the files in which releases up to 1.0.0 kept pending events. A restored backup may also have them.
 *
 * Only the container differs from the present format. Whatever cannot be parsed is passed on as the text of one event,
 * so that it is counted.
 */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import { parseJsonOrNull } from '#domain/kernel/parse-json.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { listFolderIfExists, readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';

export interface ReleasedFile {
  /** As JSON, oldest first. */
  readonly events: readonly string[];
  /** Takes the events out of the file, unless it has changed since it was read. */
  clear(): void;
}

interface ReleasedFormat {
  /** The name of a `PendingKind`. */
  readonly kind: string;
  /** Throws the errors of the file system. */
  read(layout: Layout): ReleasedFile[];
}

/** `remainder` is what the file holds besides events. */
type Parser = (text: string) => { readonly events: string[]; readonly remainder?: string };

const DISCLOSURE_FILE = /^unrecorded-[0-9a-f-]+\.json$/;
const settingsRecordSchema = z.looseObject({ pending: z.array(z.unknown()) });

const toTexts = (values: readonly unknown[]): string[] => values.map((value) => JSON.stringify(value));

const parseSingle: Parser = (text) => ({ events: [text] });

/** A line that a crash or a full disk cut short was never acknowledged. Later lines may follow it. */
const parseLines: Parser = (text) => ({
  events: text
    .split('\n')
    .slice(0, -1)
    .filter((line) => parseJsonOrNull(line) !== null),
});

const parseArray: Parser = (text) => {
  const values = parseJsonOrNull(text);
  return Array.isArray(values) ? { events: toTexts(values) } : parseSingle(text);
};

const parseSettingsRecord: Parser = (text) => {
  const record = settingsRecordSchema.safeParse(parseJsonOrNull(text)).data;
  if (!record) return parseSingle(text);
  return { events: toTexts(record.pending), remainder: JSON.stringify({ ...record, pending: [] }) };
};

function readReleased(path: string, parse: Parser): ReleasedFile[] {
  const text = readTextIfExists(path);
  if (text === null) return [];
  const { events, remainder } = parse(text);
  if (events.length === 0 && remainder !== undefined) return [];
  function clear(): void {
    if (readTextIfExists(path) !== text) return;
    if (remainder === undefined) rmSync(path, { force: true });
    else writeDurable(path, remainder);
  }
  return [{ events, clear }];
}

export const RELEASED_FORMATS: readonly ReleasedFormat[] = [
  {
    kind: 'disclosure',
    read: ({ web }) =>
      listFolderIfExists(web)
        .filter((name) => DISCLOSURE_FILE.test(name))
        .flatMap((name) => readReleased(join(web, name), parseSingle)),
  },
  { kind: 'host-action', read: ({ web }) => readReleased(join(web, 'machine-acts.json'), parseArray) },
  { kind: 'sign-in', read: ({ web }) => readReleased(join(web, 'sessions.json'), parseArray) },
  { kind: 'restore', read: ({ restoreMarker }) => readReleased(restoreMarker, parseSingle) },
  { kind: 'fact', read: ({ spoolOutbox }) => readReleased(spoolOutbox, parseLines) },
  // New edits also pass through this file, because an edit and the settings after it must be saved in one step.
  {
    kind: 'settings-edit',
    read: ({ settingsFileRecord }) => readReleased(settingsFileRecord, parseSettingsRecord),
  },
];
