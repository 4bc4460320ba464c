/** The rows of a trace index that other gateways copy. Each copy derives its own search terms from them. */

import { extractTimeMs } from '#node/history/traces/model/build-trace.ts';
import { parseSpoolIdTime } from '#node/storage/spool/spool-id.ts';
import { createChangeRow, type Row } from '#node/storage/trace/change-log.ts';
import { FLOW } from './flow-copy.ts';
import type { Change } from './trace-changes.ts';
import { buildMessageWrites, type OnWritten, writeTerms } from './trace-keys.ts';
import type { Store, Write } from './trace-postings.ts';
import { retainedSinceMs } from './trace-removal.ts';

const MESSAGE = 'mail!';
const REJECTION = 'rejected!';

export const COPIED_TRACE_PREFIXES = [FLOW, MESSAGE, REJECTION];

/** Whether the row's retention period began before `beforeMs`. */
export function isExpiredRow([key, value]: Row, beforeMs: number): boolean {
  if (key.startsWith(REJECTION)) return extractTimeMs(key.slice(REJECTION.length)) < beforeMs;
  if (!key.startsWith(MESSAGE)) return false;
  // No record precedes its message, so most rows need not be parsed.
  if ((parseSpoolIdTime(key.slice(MESSAGE.length)) ?? 0) > beforeMs) return false;
  return retainedSinceMs(JSON.parse(value)) < beforeMs;
}

export async function writeCopiedRows(
  store: Store,
  rows: readonly Row[],
  onWritten: OnWritten,
): Promise<void> {
  const stored = await store.getMany(rows.map(([key]) => key));
  const messages = new Map<string, Change & { text: string }>();
  const writes: Write[] = [];
  const changedKeys: string[] = [];
  for (const [index, [key, value]] of rows.entries()) {
    const previous = stored[index];
    if (previous === value || !COPIED_TRACE_PREFIXES.some((prefix) => key.startsWith(prefix))) continue;
    changedKeys.push(key);
    if (key.startsWith(MESSAGE)) {
      messages.set(key.slice(MESSAGE.length), {
        previous: previous === undefined ? null : JSON.parse(previous),
        parts: JSON.parse(value),
        text: value,
      });
    } else {
      writes.push({ type: 'put', key, value });
    }
  }
  if (changedKeys.length === 0) return;
  const [changeKey, changeValue] = await createChangeRow(store, changedKeys);
  const changeWrite: Write = { type: 'put', key: changeKey, value: changeValue };
  const allWrites = [...writes, ...buildMessageWrites(messages), changeWrite];
  await writeTerms(store, allWrites, onWritten, { sync: true });
}
