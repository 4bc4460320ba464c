/** Tells `receive` something of the log by a file: there is no other way from here to there. */
import { renameSync, writeFileSync } from 'node:fs';
import type { Log } from '#node/platform/runtime/log.ts';
import type { ReadModels } from '#projections/read-models.ts';

const CHECK_MS = 500; // What an operator changes counts half a second later.

export interface PublishedFile {
  /** Writes a pending change now. */
  flush(): void;
  stop(): void;
}

/** Written as a whole, and anew when its text changes. */
export function tellReceive(
  path: string,
  models: ReadModels,
  log: Log,
  textOf: (models: ReadModels) => string,
): PublishedFile {
  let toldAt: bigint | null = null;
  let told = '';
  const tell = (): void => {
    if (models.position === toldAt) return;
    const position = models.position;
    const text = textOf(models);
    try {
      if (text !== told) {
        writeFileSync(`${path}.tmp`, text, { mode: 0o640 });
        renameSync(`${path}.tmp`, path);
        told = text;
      }
      toldAt = position;
    } catch (error) {
      log.error({ path, error: (error as Error).message }, 'not told to the receiving process');
    }
  };
  tell();
  const timer = setInterval(tell, CHECK_MS);
  return { flush: tell, stop: () => clearInterval(timer) };
}
