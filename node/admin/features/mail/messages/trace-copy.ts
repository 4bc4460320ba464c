/** The rows of a trace index that other gateways copy. Each copy derives its own search terms from them. */
import { createChangeRow, type Row } from '#node/storage/trace/change-log.ts';
import { extractTimeMs } from './build-trace.ts';
import type { Change } from './trace-changes.ts';
import { buildMessageWrites, type Write, writeAll } from './trace-keys.ts';
import type { Store } from './trace-postings.ts';
import { retainedSinceMs } from './trace-removal.ts';

const MESSAGE = 'mail!';
const REJECTION = 'rejected!';

export const COPIED_TRACE_PREFIXES = [MESSAGE, REJECTION];

/** The time at which the row's retention period began. */
export const traceRowTimeMs = ([key, value]: Row): number =>
  key.startsWith(MESSAGE) ? retainedSinceMs(JSON.parse(value)) : extractTimeMs(key.slice(REJECTION.length));

export async function writeCopiedRows(store: Store, rows: readonly Row[]): Promise<void> {
  const stored = await store.getMany(rows.map(([key]) => key));
  const messages = new Map<string, Change>();
  const writes: Write[] = [];
  const changedKeys: string[] = [];
  for (const [index, [key, value]] of rows.entries()) {
    const previous = stored[index];
    if (previous === value || !COPIED_TRACE_PREFIXES.some((prefix) => key.startsWith(prefix))) continue;
    changedKeys.push(key);
    if (key.startsWith(REJECTION)) writes.push({ type: 'put', key, value });
    else
      messages.set(key.slice(MESSAGE.length), {
        previous: previous === undefined ? null : JSON.parse(previous),
        parts: JSON.parse(value),
      });
  }
  if (changedKeys.length === 0) return;
  const [key, value] = await createChangeRow(store, changedKeys);
  await writeAll(store, [...writes, ...buildMessageWrites(messages), { type: 'put', key, value }], {
    sync: true,
  });
}
