/**
 * The reading side of the spool, for `protect`: reports each sealed message in `ready` shortly after it arrives.
 *
 * `fs.watch` signals new files; a scan at the start and every SCAN_INTERVAL_MS finds what it missed (its queue may overflow). The
 * same message is reported by every scan until it is in progress or removed.
 */

import { mkdirSync, statSync, watch } from 'node:fs';
import { opendir } from 'node:fs/promises';
import type { Layout } from '#node/platform/config/layout.ts';
import { FOLDER_MODE } from '#node/platform/files/modes.ts';
import { parseSpoolFileName } from './spool-id.ts';

const SCAN_INTERVAL_MS = 2000; // The longest that a file missed by the watcher waits.

export interface SpooledFile {
  readonly spoolId: string;
  readonly path: string;
  /** The size of the sealed file. */
  readonly sizeBytes: number;
  /** The file predates this process, so an earlier one may have started on it. */
  readonly isRetry: boolean;
}

export interface SpoolReader {
  stop(): void;
}

/** Reports nothing while `isHalted`, and skips messages for which `isInProgress` is true. */
export function createSpoolReader(
  layout: Layout,
  onMessage: (file: SpooledFile) => void,
  isHalted: () => boolean = () => false,
  isInProgress: (spoolId: string) => boolean = () => false,
): SpoolReader {
  const folder = layout.spoolReady;
  mkdirSync(folder, { recursive: true, mode: FOLDER_MODE });
  let stopped = false;
  let timer: NodeJS.Timeout | null = null;

  /** A listing or an event may be stale, so files that no longer exist are skipped. */
  function emit(name: string, { isRetry }: { isRetry: boolean }): void {
    const spoolId = parseSpoolFileName(name);
    if (spoolId === null || stopped || isInProgress(spoolId)) return;
    const path = `${folder}/${name}`;
    const sizeBytes = getFileSize(path);
    if (sizeBytes !== null) onMessage({ spoolId, path, sizeBytes, isRetry });
  }

  /** `isRetry` holds until a scan has reported the files that an earlier process left. */
  async function scan({ isRetry }: { isRetry: boolean }): Promise<void> {
    const names: string[] = [];
    for await (const entry of await opendir(folder)) names.push(entry.name);
    const halted = isHalted();
    // Oldest first: the ids begin with the time.
    if (!halted) for (const name of names.sort()) emit(name, { isRetry });
    if (!stopped) timer = setTimeout(() => void scan({ isRetry: isRetry && halted }), SCAN_INTERVAL_MS);
  }

  const watcher = watch(folder, (_event, name) => {
    if (name !== null && !isHalted()) emit(name, { isRetry: false });
  });

  void scan({ isRetry: true });
  return {
    stop() {
      stopped = true;
      watcher.close();
      if (timer) clearTimeout(timer);
    },
  };
}

/** Returns null if the file is gone or cannot be read now. */
function getFileSize(path: string): number | null {
  try {
    return statSync(path, { throwIfNoEntry: false })?.size ?? null;
  } catch {
    return null;
  }
}
