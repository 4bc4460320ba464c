/**
 * Which mails are in a worker at this moment, in a file: after an unclean end these, and only these, are suspects.
 *
 * One line a place, written over in the page cache (a few microseconds) and never synced: it has to survive the process,
 * not the machine; after a power cut nobody is suspected, and the attempt marks of the dispatcher still count.
 */

import { closeSync, existsSync, openSync, readFileSync, rmSync, writeSync } from 'node:fs';
import { FILE_MODE } from '#node/platform/files/modes.ts';

const LINE_OCTETS = 128; // A spool id has at most 80 octets of node name and 43 more.

export interface InFlight {
  /** Those of an earlier run that did not end cleanly. */
  readonly suspects: ReadonlySet<string>;
  /** The mail begins; the result ends it. */
  begin(spoolId: string): () => void;
  /** A clean end: nobody is suspected at the next start. */
  close(): void;
}

export function openInFlight(path: string): InFlight {
  const before = existsSync(path) ? readFileSync(path, 'latin1').split('\n') : [];
  const suspects = new Set(before.map((line) => line.trim()).filter((line) => line !== ''));
  const fd = openSync(path, 'w', FILE_MODE);
  const free: number[] = [];
  let places = 0;
  const write = (place: number, text: string): void => {
    try {
      writeSync(fd, `${text.padEnd(LINE_OCTETS - 1)}\n`, place * LINE_OCTETS, 'latin1');
    } catch {
      // A full disk. No mail waits for a hint: the spool and the queue tell what is wrong.
    }
  };
  return {
    suspects,
    begin(spoolId) {
      const place = free.pop() ?? places++;
      write(place, spoolId);
      return () => {
        write(place, '');
        free.push(place);
      };
    },
    close() {
      closeSync(fd);
      rmSync(path, { force: true });
    },
  };
}
