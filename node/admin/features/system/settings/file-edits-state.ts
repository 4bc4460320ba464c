/** What `web` keeps on disk to record edits of `sealgate.yaml` (file-edits.ts), and how it compares two versions of the file. */
import { existsSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import { z } from 'zod';
import type { ChangedEntry } from '#domain/admin/setup/settings-record.ts';
import { valueAt } from '#domain/kernel/text/yaml-errors.ts';
import { mapStrings } from '#domain/users/erasure/mentions.ts';
import { ENTRY_NAMES } from '#node/platform/config/declared-settings.ts';
import { settingsFilePath } from '#node/platform/config/edit-settings.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { readSettingsText } from '#node/platform/config/load-settings.ts';
import { readYaml } from '#node/platform/config/read-yaml.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { SettingsError } from '#node/platform/config/settings-error.ts';
import {
  DEMO_SETTINGS_TEXT,
  hashSettingsFile,
  hashSettingValue,
} from '#node/platform/config/settings-version.ts';
import { readJsonFile } from '#node/platform/files/read-if-exists.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import { PendingEvents, type PendingKind } from '#node/storage/pending/pending-events.ts';
import { formatValue, parseWrittenSettings } from './settings-entries.ts';

/** For all values of one edit together. An event has at most 1 MiB, and a character at most six bytes in JSON. */
const EDIT_CHARS_MAX = 150_000;

/** Only what is written in the file, so that neither a new default nor a shared setting looks like an edit. */
const snapshotSchema = z.object({
  version: z.string(),
  /** Compared by `hash`, because `text` hides passwords and erased addresses. */
  entries: z.record(z.string(), z.object({ hash: z.string(), text: z.string() })),
});

const pendingEditSchema = z.object({
  requestId: z.string(),
  atMs: z.number(),
  reason: z.string(),
  entries: z.array(z.object({ name: z.string(), before: z.string(), after: z.string() })),
});

/** This is a storage format. */
const stateSchema = z.object({
  /** The file as the audit log knows it, including the pending edits. */
  recorded: snapshotSchema,
  /** The last start of each process that has been examined. */
  seenStartsMs: z.record(z.string(), z.number()),
  /** The last version that a process loaded but `web` never saw. */
  unknownVersion: z.string().nullable(),
  /** A change that the gateway is making itself, and that may yet be rolled back to `before`. */
  ownEdit: z.object({ atMs: z.number(), before: snapshotSchema }).nullable(),
  /** Edits that are saved in one step with `recorded`, and move to the pending events from here. Oldest first. */
  pending: z.array(pendingEditSchema),
});

export type FileSnapshot = z.infer<typeof snapshotSchema>;
export type FileEditsState = z.infer<typeof stateSchema>;

type PendingEdit = z.infer<typeof pendingEditSchema>;

const SETTINGS_EDITS: PendingKind<PendingEdit> = {
  name: 'settings-edit',
  owner: 'web',
  schema: pendingEditSchema,
  key: ({ requestId }) => requestId,
};

export const openPendingEdits = (layout: Layout): PendingEvents<PendingEdit> =>
  new PendingEvents(layout, SETTINGS_EDITS);

type StateLayout = Pick<Layout, 'settingsFileRecord'>;

/** Null before the first start of a version that records edits. */
export const readFileEdits = (layout: StateLayout): FileEditsState | null =>
  readJsonFile(layout.settingsFileRecord, stateSchema);

export function saveFileEdits(layout: StateLayout, state: FileEditsState): void {
  if (!isDeepStrictEqual(readFileEdits(layout), state))
    writeDurable(layout.settingsFileRecord, JSON.stringify(state));
}

/** Masks a URL's query, which may hold a token: edits are recorded without confirmation, and an event cannot be withdrawn. */
const withoutQuery = (value: string): string =>
  URL.parse(value)?.host ? value.replace(/\?.+/s, '?***') : value;

/** Throws SettingsError if the text is not YAML. */
export function takeSnapshot(text: string): FileSnapshot {
  const yaml = readYaml(text, { isLenient: true });
  if ('problems' in yaml) throw new SettingsError(yaml.problems.map(({ message }) => message).join('\n'));
  const withUnits = mapStrings(parseWrittenSettings(text), withoutQuery);
  const entries: FileSnapshot['entries'] = {};
  for (const name of ENTRY_NAMES) {
    const path = name.split('.');
    const value = valueAt(yaml.value, path);
    if (value !== undefined && name !== 'data')
      entries[name] = { hash: hashSettingValue(value), text: formatValue(valueAt(withUnits, path)) };
  }
  return { version: hashSettingsFile(yaml.value ?? {}), entries };
}

/** Null if the file cannot be read or parsed. */
export function readSnapshot(settings: Pick<Settings, 'file' | 'data'>): FileSnapshot | null {
  const file = settingsFilePath(settings);
  try {
    return takeSnapshot(existsSync(file) ? readSettingsText(file, file).text : DEMO_SETTINGS_TEXT);
  } catch (error) {
    if (error instanceof SettingsError) return null;
    throw error;
  }
}

export function diffSnapshots(
  { entries: before }: FileSnapshot,
  { entries: after }: FileSnapshot,
): ChangedEntry[] {
  const entries = ENTRY_NAMES.filter((name) => before[name]?.hash !== after[name]?.hash).map((name) => ({
    name,
    before: before[name]?.text ?? '',
    after: after[name]?.text ?? '',
  }));
  const isTooLong =
    entries.reduce((sum, entry) => sum + entry.before.length + entry.after.length, 0) > EDIT_CHARS_MAX;
  return isTooLong
    ? entries.map((entry) => abridge(entry, Math.floor(EDIT_CHARS_MAX / entries.length / 2)))
    : entries;
}

/** Leaves out the items of a long list that have not changed. */
function abridge({ name, before, after }: ChangedEntry, charsMax: number): ChangedEntry {
  const splitItems = (text: string): string[] => text.split(/\n(?=- )/);
  function shorten(text: string, other: string): string {
    if (text.length <= charsMax) return text;
    const unchanged = new Set(splitItems(other));
    const changed = splitItems(text).filter((item) => !unchanged.has(item));
    return `# Abridged: only the changed items\n${changed.join('\n').slice(0, charsMax).toWellFormed()}`;
  }
  return { name, before: shorten(before, after), after: shorten(after, before) };
}
