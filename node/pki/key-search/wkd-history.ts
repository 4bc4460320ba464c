/** The results of earlier Web Key Directory lookups. The file survives a restart, and `web` raises alerts from it. */

import { readFileSync } from 'node:fs';
import { z } from 'zod';
import type { Layout } from '#node/platform/config/layout.ts';
import { replaceFile } from '#node/platform/files/atomic/replace-file.ts';
import { FILE_MODE } from '#node/platform/files/modes.ts';

/** Names with the time of their last occurrence, oldest first. */
const timeline = z.array(z.tuple([z.string(), z.number()])).default(() => []);

const historySchema = z.object({
  /** The domains whose directory has served a key. */
  served: timeline,
  /** A few hosts that have responded, with any status. */
  responded: timeline,
  /** The hosts that have refused the connection since any host last responded. */
  refused: timeline,
});
export type WkdHistory = z.infer<typeof historySchema>;

export type HistoryLayout = Pick<Layout, 'wkdHistory'>;

/** A missing or unreadable file means that nothing is known. */
export function readWkdHistory({ wkdHistory }: HistoryLayout): WkdHistory {
  try {
    return historySchema.parse(JSON.parse(readFileSync(wkdHistory, 'utf8')));
  } catch {
    return historySchema.parse({});
  }
}

export const writeWkdHistory = ({ wkdHistory }: HistoryLayout, history: WkdHistory): void =>
  replaceFile(wkdHistory, JSON.stringify(history), FILE_MODE);
