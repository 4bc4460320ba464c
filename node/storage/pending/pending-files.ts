/**
 * The files of pending events, and their count.
 *
 * Each event has a file `pending.<kind>.<sequence>.<digest of its key>.json`, so a command on the host can add one while
 * the owner runs, and the names alone tell how many wait. The files are in a folder of the process that records them,
 * whose permissions decide who may add one (node/host/systemd/rights-table.ts).
 */
import { dirname, join } from 'node:path';
import type { Layout } from '#node/platform/config/layout.ts';
import { listFolderIfExists } from '#node/platform/files/read-if-exists.ts';
import { RELEASED_FORMATS } from './released-files.ts';

const FILE_NAME = /^pending\.(.+)\.(\d+)\.([0-9a-f]+)\.json$/;

/** By the process that records the events. */
export const pendingFolders = ({ web, spoolOutbox }: Layout) => ({ web, protect: dirname(spoolOutbox) });

export interface PendingFile {
  readonly kind: string;
  readonly sequence: number;
  readonly digest: string;
}

export const pendingPath = (folder: string, { kind, sequence, digest }: PendingFile): string =>
  join(folder, `pending.${kind}.${sequence}.${digest}.json`);

/** Oldest first. */
export function listPendingFiles(folder: string): PendingFile[] {
  return listFolderIfExists(folder)
    .flatMap((name): PendingFile[] => {
      const [, kind, sequence, digest] = FILE_NAME.exec(name) ?? [];
      return kind && digest ? [{ kind, sequence: Number(sequence), digest }] : [];
    })
    .sort((a, b) => a.sequence - b.sequence);
}

/** The events of all kinds that wait on this gateway. A file or folder that cannot be read counts as one. */
export function countPendingEvents(layout: Layout): number {
  // Events move from released files to files of their own, so this order never misses one.
  const sources = [
    ...RELEASED_FORMATS.map((format) => () => format.read(layout).flatMap(({ events }) => events)),
    ...Object.values(pendingFolders(layout)).map((folder) => () => listPendingFiles(folder)),
  ];
  return sources.reduce((sum, list) => sum + countOrOne(list), 0);
}

function countOrOne(list: () => readonly unknown[]): number {
  try {
    return list().length;
  } catch {
    return 1;
  }
}
