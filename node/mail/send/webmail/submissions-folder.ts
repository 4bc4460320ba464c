/**
 * Stores the items fetched from webmail servers. `protect` imports and renames them
 * (node/mail/protect/partners/webmail/import-submissions.ts).
 *
 *   <name>.sgf            waiting to be imported
 *   <name>.sgf.taken      imported; the server may delete its copy
 *   <name>.sgf.refused    rejected; kept for an operator
 *   <name>.sgf.unknown    for a mailbox that this gateway does not know; to be returned to the server
 */

import { mkdirSync, readdirSync, renameSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import { FOLDER_MODE } from '#node/platform/files/modes.ts';
import { replaceStreamed } from '#node/platform/files/write-streamed.ts';
import { FolderSync } from '#node/storage/spool/folder-sync.ts';

const SUFFIX = '.sgf';
const FINISHED_FILE = /^(.+)\.sgf\.(taken|refused|unknown)$/;
const REJECTED_RETENTION_MS = 30 * DAY_MS;
const IMPORTED_RETENTION_MS = 60_000; // A server's latest response may be out of date.

export type SubmissionState = 'absent' | 'pending' | 'taken' | 'refused' | 'unknown';

export interface SubmissionsFolder {
  getState(name: string): SubmissionState;
  /** Durable once it resolves. */
  save(name: string, octets: Readable): Promise<void>;
  /** Call once the server has deleted its copy. */
  remove(name: string): void;
  /** Deletes an `unknown` item if the server accepted its return; otherwise it is imported again. */
  finishReturn(name: string, isAccepted: boolean): void;
  /** Removes imported items that no server lists any more, and old rejected ones. Returns the number of rejected items left. */
  prune(isListed: (name: string) => boolean, nowMs: number): number;
  close(): Promise<void>;
}

/** The item's name if the file is marked as imported, rejected or unknown; otherwise null. */
export const parseFinishedName = (file: string): string | null => FINISHED_FILE.exec(file)?.[1] ?? null;

export async function openSubmissionsFolder(folder: string): Promise<SubmissionsFolder> {
  if (!process.permission) mkdirSync(folder, { recursive: true, mode: FOLDER_MODE });
  for (const file of readdirSync(folder))
    if (file.endsWith('.tmp')) rmSync(join(folder, file), { force: true });
  const folderSync = await FolderSync.open(folder);
  const itemPath = (name: string, state = ''): string => join(folder, `${name}${SUFFIX}${state}`);
  const exists = (path: string): boolean => statSync(path, { throwIfNoEntry: false }) !== undefined;
  function finishReturn(name: string, isAccepted: boolean): void {
    const path = itemPath(name, '.unknown');
    if (isAccepted) rmSync(path, { force: true });
    else if (exists(path)) renameSync(path, itemPath(name));
  }
  return {
    finishReturn,
    getState(name) {
      if (exists(itemPath(name, '.taken'))) return 'taken';
      if (exists(itemPath(name, '.refused'))) return 'refused';
      if (exists(itemPath(name, '.unknown'))) return 'unknown';
      return exists(itemPath(name)) ? 'pending' : 'absent';
    },
    async save(name, octets) {
      await replaceStreamed(itemPath(name), octets);
      await folderSync.sync();
    },
    remove: (name) => rmSync(itemPath(name, '.taken'), { force: true }),
    prune(isListed, nowMs) {
      let rejectedCount = 0;
      for (const file of readdirSync(folder)) {
        const [, name = '', state] = FINISHED_FILE.exec(file) ?? [];
        if (state === undefined) continue;
        const path = join(folder, file);
        const ageMs = nowMs - (statSync(path, { throwIfNoEntry: false })?.ctimeMs ?? nowMs);
        if (state === 'refused') {
          if (ageMs > REJECTED_RETENTION_MS) rmSync(path, { force: true });
          else rejectedCount += 1;
        } else if (!isListed(name) && ageMs > IMPORTED_RETENTION_MS) {
          // The server of an unknown item may be gone, so this could be the only copy.
          if (state === 'unknown') finishReturn(name, false);
          else rmSync(path, { force: true });
        }
      }
      return rejectedCount;
    },
    close: () => folderSync.close(),
  };
}
