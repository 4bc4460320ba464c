/**
 * A process's trace journal, for message tracking: what happened to each message, as one JSON object per line.
 *
 * Shape: size-limited files in `folder` (rotated-file.ts).
 * Durability: lines are batched for BATCH_MS and never synced, so a crash loses the latest. The messages themselves are
 * stored elsewhere.
 * Errors: a write failure never stops a message. `onError` is called once per run of failures, and lines are dropped
 * until writing works again.
 */
import { openRotatedFile, type RotatedFileOptions } from '#node/platform/files/rotated-file.ts';

/** The processes that keep a journal. */
export const JOURNALS = ['receive', 'protect', 'send', 'web'] as const;
export type JournalName = (typeof JOURNALS)[number];

const BATCH_MS = 25; // Batches concurrent lines without a visible delay in a live view.
const BATCH_CHARS_MAX = 256 * 1024;

export interface Journal {
  write(record: object): void;
  /** Flushes and closes. Nothing may be written afterwards. */
  close(): void;
}

export interface JournalOptions extends RotatedFileOptions {
  readonly onError: (error: Error) => void;
}

export function openJournal(folder: string, name: string, options: JournalOptions): Journal {
  const { onError } = options;
  const file = openRotatedFile(folder, name, options);
  let lines: string[] = [];
  let batchChars = 0;
  let timer: NodeJS.Timeout | null = null;
  let failing = false;

  function flush(): void {
    if (timer) clearTimeout(timer);
    timer = null;
    if (lines.length === 0) return;
    const bytes = Buffer.from(lines.join(''));
    lines = [];
    batchChars = 0;
    try {
      file.append(bytes);
      failing = false;
    } catch (error) {
      if (!failing) onError(error as Error);
      failing = true;
    }
  }

  return {
    write(record) {
      const line = `${JSON.stringify(record)}\n`;
      lines.push(line);
      batchChars += line.length;
      if (batchChars > BATCH_CHARS_MAX) flush();
      else timer ??= setTimeout(flush, BATCH_MS);
    },
    close() {
      flush();
      file.close();
    },
  };
}
