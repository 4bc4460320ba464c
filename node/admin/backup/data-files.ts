/**
 * Decides which files of the data folder go into a backup, and in what order, while mail is flowing.
 *
 * A message moves from a shadow copy or quarantine to the spool, then to quarantine or the queue. It reaches the
 * next folder before it leaves the previous one. Reading the folders in that order may copy a message twice but never
 * misses one. Delivery markers and adoption records are read after the queue, so that messages delivered in the
 * meantime are not sent again. The messages are then scanned once more, for the reports that those markers depend on,
 * and because a message that is recorded as adopted but missing would count as delivered.
 *
 * Everything that node/platform/config/file-fates.ts does not exclude is included.
 */

import { type Dirent, existsSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { listPathsWithoutBackup } from '#node/platform/config/file-fates.ts';
import type { Layout } from '#node/platform/config/layout.ts';

export const MESSAGE_FILE_SUFFIX = '.sgf';

/** In the order in which messages move through them. */
export const mailFolders = (layout: Layout): string[] => [
  layout.portalReady,
  layout.webmailSubmissions,
  layout.spoolQuarantine,
  layout.spoolReady,
  layout.spoolQuarantine,
  layout.spoolRetained,
  layout.queueReports,
  layout.queueReady,
  layout.spoolTls,
];

/** One folder per peer gateway, with the shadow copies of its messages and their records. */
export const shadowFolders = ({ shadow }: Layout): string[] =>
  readEntries(shadow).flatMap((entry) => (entry.isDirectory() ? [join(shadow, entry.name)] : []));

/** A database that is being replaced (`name.new`) is listed under its usual name. */
export function listSubfolders(folder: string): string[] {
  const names = readEntries(folder).flatMap((entry) =>
    entry.isFile() ? [] : entry.name.replace(TRANSIENT_NAME, ''),
  );
  return [...new Set(names)].map((name) => join(folder, name));
}

/** The journals are copied after the indexes built from them, so that they contain every line that an index has not read yet. */
const historyFolders = (layout: Layout): string[] => [
  layout.traceIndex,
  layout.reportCounts,
  ...listSubfolders(layout.reportCountCopies),
  ...listSubfolders(layout.traceReplicaIndexes),
  layout.trace,
  ...listSubfolders(layout.traceReplicas),
];

const webmailRowsFolder = ({ webmail }: Layout): string => join(webmail, 'rows');

export const isMessageFile = (layout: Layout, path: string): boolean =>
  path.startsWith(`${layout.shadow}/`)
    ? path.endsWith(MESSAGE_FILE_SUFFIX)
    : mailFolders(layout).some((folder) => path.startsWith(`${folder}/`));

function excludedPaths(layout: Layout): ReadonlySet<string> {
  return new Set([
    ...listPathsWithoutBackup(layout),
    // Copied as snapshots.
    ...historyFolders(layout),
    webmailRowsFolder(layout),
    layout.reportCountCopies,
    layout.traceReplicaIndexes,
    layout.traceReplicas,
  ]);
}

/** Temporary files, and whole data folders that were set aside. */
const TRANSIENT_NAME = /\.(tmp|new)$|^before-join-/;

/**
 * Yields paths, listing each folder only when it is reached. Message files can be yielded repeatedly; the caller copies
 * each once. A path that ends in a slash is a folder whose files must be copied as of one moment (folder-snapshot.ts).
 */
export function* listDataFiles(layout: Layout): Generator<string> {
  const excluded = excludedPaths(layout);
  function* listFiles(folders: string[], kind: 'messages' | 'records'): Generator<string> {
    for (const folder of folders)
      for (const path of walkFiles(folder, excluded))
        if (isMessageFile(layout, path) === (kind === 'messages')) yield path;
  }
  const messageFolders = (): string[] => [...shadowFolders(layout), ...mailFolders(layout)];
  const markerFolders = [layout.spoolDone, layout.queueCommands, layout.queueState];
  yield* listFiles(messageFolders(), 'messages');
  yield* listFiles([...markerFolders, ...shadowFolders(layout)], 'records');
  yield* listFiles(messageFolders(), 'messages');
  yield `${webmailRowsFolder(layout)}/`; // Before its files: webmail recovers a file without a row, but not the reverse.
  yield* walkFiles(layout.historyCopyStates); // Before the history copies, so that they are never behind their recorded state.
  const copied = [...messageFolders(), ...markerFolders, layout.historyCopyStates];
  yield* walkFiles(layout.root, new Set([...excluded, ...copied]));
  // After a restore, other processes need these before `web` has started.
  yield* [layout.sharedSettings, layout.tlsRoots, layout.sendCas, layout.fetchCas].filter((path) =>
    existsSync(path),
  );
  yield* historyFolders(layout).map((folder) => `${folder}/`);
}

export function* walkFiles(folder: string, excluded: ReadonlySet<string> = new Set()): Generator<string> {
  for (const entry of readEntries(folder)) {
    const path = join(folder, entry.name);
    if (excluded.has(path) || TRANSIENT_NAME.test(entry.name)) continue;
    if (entry.isFile()) yield path;
    else if (entry.isDirectory()) yield* walkFiles(path, excluded);
    else if (entry.isSymbolicLink()) yield* followLink(path, excluded);
  }
}

/** Follows a symbolic link, since an operator may have moved part of the data to another disk. A cycle fails with ELOOP. */
function* followLink(path: string, excluded: ReadonlySet<string>): Generator<string> {
  const target = statSync(path, { throwIfNoEntry: false });
  if (target?.isFile()) yield path;
  else if (target?.isDirectory()) yield* walkFiles(path, excluded);
}

function readEntries(folder: string): Dirent[] {
  try {
    return readdirSync(folder, { withFileTypes: true });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return [];
    throw error;
  }
}
