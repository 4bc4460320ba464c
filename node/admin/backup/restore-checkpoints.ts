/**
 * Points the restored readers of the trace journals at the restored files. Their checkpoints name a file by its inode,
 * which a restore changes. They would otherwise count lines twice, or skip some if another file got the old inode.
 */
import { existsSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { ClassicLevel } from 'classic-level';
import { parseJsonOrNull } from '#domain/kernel/parse-json.ts';
import type { Manifest } from '#node/admin/backup/format/manifest.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import { listSubfolders } from './data-files.ts';

const NO_FILE = 0;

/** Returns the JSON text with the checkpoints in it replaced. */
type Translate = (json: string) => string;

/** Rejects if a database does not open. */
export async function restoreCheckpoints(layout: Layout, { journalInodes = {} }: Manifest): Promise<void> {
  function createTranslator(journalFolder: string): Translate {
    const inodes = new Map<number, number>();
    for (const [name, inode] of Object.entries(journalInodes)) {
      const path = join(layout.root, name);
      if (dirname(path) === journalFolder) inodes.set(inode, statSync(path).ino);
    }
    return (json) =>
      JSON.stringify(parseJsonOrNull(json), (key, value) =>
        key === 'inode' ? (inodes.get(value) ?? NO_FILE) : value,
      );
  }

  const translate = createTranslator(layout.trace);
  const flowCounts = readTextIfExists(layout.flowCounts);
  if (flowCounts !== null) writeDurable(layout.flowCounts, translate(flowCounts));
  await translateRows(layout.reportCounts, 'progress', translate);
  await translateRows(layout.traceIndex, 'tail!', translate);
  for (const index of listSubfolders(layout.traceReplicaIndexes))
    await translateRows(index, 'tail!', createTranslator(join(layout.traceReplicas, basename(index))));
}

async function translateRows(folder: string, prefix: string, translate: Translate): Promise<void> {
  if (!existsSync(folder)) return;
  const store = new ClassicLevel(folder);
  await store.open();
  try {
    for (const [key, value] of await store.iterator({ gte: prefix, lt: `${prefix}\uffff` }).all())
      await store.put(key, translate(value), { sync: true });
  } finally {
    await store.close();
  }
}
