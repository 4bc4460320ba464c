/**
 * Changes in a data folder, as inotify reports them: contents, names and timestamps.
 *
 * Excludes the data of etcd, which is another program, and the contents of folders created after the watch began. Their
 * creation is reported. Also excludes the downtime log, whose timestamp the supervisor updates to date a crash.
 */
import { type FSWatcher, readdirSync, watch } from 'node:fs';
import { join, relative } from 'node:path';
import type { Layout } from '#node/platform/config/layout.ts';
import { until } from './until.ts';

const SETTLE_MS = 60_000;

interface DiskChanges {
  /** Paths below the data folder, with the `performance.now()` of each change. */
  readonly seen: readonly { readonly path: string; readonly atMs: number }[];
  stop(): void;
}

function diskChanges({ root, etcd, downtimeLog }: Layout): DiskChanges {
  const seen: { path: string; atMs: number }[] = [];
  const watchers: FSWatcher[] = [];
  const follow = (folder: string): void => {
    const note = (_: string, name: string | null): void => {
      const path = join(folder, name ?? '');
      if (path !== downtimeLog) seen.push({ path: relative(root, path), atMs: performance.now() });
    };
    watchers.push(watch(folder, note));
    for (const entry of readdirSync(folder, { withFileTypes: true })) {
      const path = join(folder, entry.name);
      if (entry.isDirectory() && path !== etcd) follow(path);
    }
  };
  follow(root);
  return {
    seen,
    stop() {
      for (const watcher of watchers) watcher.close();
    },
  };
}

/** Resolves once nothing has been written for `forMs`. Otherwise rejects with what is still being written. */
export async function waitForDiskIdle(layout: Layout, forMs: number, withinMs = SETTLE_MS): Promise<void> {
  const beganMs = performance.now();
  const { seen, stop } = diskChanges(layout);
  try {
    await until(
      () => performance.now() - (seen.at(-1)?.atMs ?? beganMs) >= forMs,
      withinMs,
      () => `an idle gateway writes: ${[...new Set(seen.slice(-50).map(({ path }) => path))].join(', ')}`,
    );
  } finally {
    stop();
  }
}
