/**
 * Which files of the data folder a backup takes, and in which order, while mail flows.
 *
 * A mail moves hold ▶ spool ▶ hold or queue, and is in its next place before it leaves the last one. So the folders are read
 * in that order: a mail may be taken twice, but is not missed. The marks of delivery are read behind the queue, so that
 * what has left meanwhile is not sent again. Then all is looked through once more, for reports that those marks rely on.
 *
 * Whatever is not named here as left out is taken: a new kind of file is in the backup without anybody thinking of it.
 */
import { type Dirent, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { Layout } from '#node/platform/config/layout.ts';

export const MAIL_FILE = '.sgf';

/** In the direction in which mail flows. */
export const mailFolders = (layout: Layout): string[] => [
  layout.portalReady,
  layout.webmailPosts,
  layout.spoolHold,
  layout.spoolReady,
  layout.spoolHold,
  layout.spoolKept,
  layout.queueReports,
  layout.queueReady,
];

function leftOut(layout: Layout): ReadonlySet<string> {
  const { root, ledger, web } = layout;
  return new Set([
    // Of the processes that run now, and of this machine.
    ...[join(root, 'run'), join(root, 'lost+found'), layout.owners, layout.unpacked, layout.restored],
    ...[layout.sendFence, layout.receivePolicyUntil],
    layout.queueRequests,
    layout.levels,
    // The log comes from `ledger`, at one position. An old copy of the engine could undo changes.
    ...['log', 'head', 'open', 'snapshots', 'rebuilt'].map((name) => join(ledger, name)),
    layout.etcd,
    // Made again.
    ...[join(root, 'cache'), join(root, 'models'), join(web, 'trace-index'), join(web, 'trace-copies')],
    // Not accepted yet, or ended.
    ...[layout.spoolIncoming, layout.spoolSpare, layout.scratch, layout.queueIncoming, layout.queueSpare],
    ...[layout.webmailIncoming, layout.webmailSpare, layout.portalIncoming, layout.portalSpare],
    ...[layout.portalBackendIncoming, layout.webmailWritten],
    // May hold keys that have been erased since.
    ...[join(root, 'diverged'), join(web, 'imports')],
  ]);
}

/** Drafts of files, and whole data folders that were put aside. */
const PASSING = /\.(tmp|new)$|^before-join-/;

/** Paths; each folder is listed when its turn has come. Those of mails come again and again: the caller takes each once. */
export function* dataFiles(layout: Layout): Generator<string> {
  const never = leftOut(layout);
  const messages = mailFolders(layout);
  const marks = [layout.spoolDone, layout.queueCommands, layout.queueState];
  for (const folder of [...messages, ...marks, ...messages]) yield* filesBelow(folder, never);
  yield* filesBelow(layout.root, new Set([...never, ...messages, ...marks]));
}

export function* filesBelow(folder: string, never: ReadonlySet<string> = new Set()): Generator<string> {
  for (const entry of entriesOf(folder)) {
    const path = join(folder, entry.name);
    if (never.has(path) || PASSING.test(entry.name)) continue;
    if (entry.isFile()) yield path;
    else if (entry.isDirectory()) yield* filesBelow(path, never);
    else if (entry.isSymbolicLink()) yield* linked(path, never);
  }
}

/** An operator may have put a part on another disk. A circle of links ends with ELOOP. */
function* linked(path: string, never: ReadonlySet<string>): Generator<string> {
  const target = statSync(path, { throwIfNoEntry: false });
  if (target?.isFile()) yield path;
  else if (target?.isDirectory()) yield* filesBelow(path, never);
}

function entriesOf(folder: string): Dirent[] {
  try {
    return readdirSync(folder, { withFileTypes: true });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return [];
    throw error;
  }
}
