/**
 * Overwrites lines of the trace journals, and of the copies of other gateways' journals, in place. A line keeps its
 * length, so the processes that append to a journal and the checkpoints of its readers are not affected.
 */
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { RecordScrubber } from '#domain/users/erasure/scrub-record.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { overwriteLines, withFileForEdit } from '#node/platform/files/overwrite-lines.ts';

/** By inode, which a journal keeps when it is rotated. */
type Offsets = Readonly<Record<string, number>>;

const listNames = (folder: string): string[] => (existsSync(folder) ? readdirSync(folder) : []);

/** Continues at `from`, and returns where to continue next time. */
export async function scrubJournals(
  { trace, traceReplicas }: Pick<Layout, 'trace' | 'traceReplicas'>,
  from: Offsets,
  scrub: RecordScrubber,
): Promise<{ offsets: Offsets; isChanged: boolean }> {
  const offsets: Record<string, number> = {};
  let isChanged = false;
  for (const folder of [trace, ...listNames(traceReplicas).map((owner) => join(traceReplicas, owner))]) {
    // A rotation during one pass can hide a file, which the second finds.
    for (let pass = 0; pass < 2; pass++)
      for (const name of listNames(folder).filter((fileName) => fileName.endsWith('.jsonl')))
        await withFileForEdit(join(folder, name), async (file) => {
          const { ino, size } = await file.stat();
          const start = offsets[ino] ?? from[ino] ?? 0;
          const result = await overwriteLines(file, start <= size ? start : 0, size, (line) => scrub(line));
          offsets[ino] = result.offset;
          isChanged ||= result.isChanged;
        });
  }
  return { offsets, isChanged };
}
