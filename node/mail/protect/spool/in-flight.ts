/**
 * Records which messages are currently in a worker, so that only these are suspected after an unclean exit.
 *
 * Each slot is one line, overwritten in the page cache (a few microseconds) and never synced. The file must survive a
 * process crash, not a power failure: after one, nothing is suspected, but the dispatcher's attempt counters still
 * apply.
 */

import { closeSync, existsSync, openSync, readFileSync, rmSync, writeSync } from 'node:fs';
import { FILE_MODE } from '#node/platform/files/modes.ts';

const LINE_BYTES = 128; // A spool id is a node name of up to 80 bytes, plus 43.

export interface InFlight {
  /** The messages that were in progress at the last unclean exit. */
  readonly suspects: ReadonlySet<string>;
  /** Records a message. The returned function removes it. */
  begin(spoolId: string): () => void;
  /** Marks a clean exit, so that nothing is suspected at the next start. */
  close(): void;
}

export function openInFlight(path: string): InFlight {
  const lines = existsSync(path) ? readFileSync(path, 'latin1').split('\n') : [];
  const suspects = new Set(lines.map((line) => line.trim()).filter((line) => line !== ''));
  const fd = openSync(path, 'w', FILE_MODE);
  const freeSlots: number[] = [];
  let slotCount = 0;
  const write = (slot: number, text: string): void => {
    try {
      writeSync(fd, `${text.padEnd(LINE_BYTES - 1)}\n`, slot * LINE_BYTES, 'latin1');
    } catch {
      // The disk is full. This file is only a hint, and the spool and the queue report the problem.
    }
  };
  return {
    suspects,
    begin(spoolId) {
      const slot = freeSlots.pop() ?? slotCount++;
      write(slot, spoolId);
      return () => {
        write(slot, '');
        freeSlots.push(slot);
      };
    },
    close() {
      closeSync(fd);
      rmSync(path, { force: true });
    },
  };
}
