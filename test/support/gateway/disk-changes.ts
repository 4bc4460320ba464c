/**
 * What changes in a data folder, as the kernel tells it (inotify): contents, names and time stamps.
 *
 * Left out is the data of etcd, which is another program, and folders that are made after the watch has begun; that they are made is told.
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

function diskChanges({ root, etcd }: Layout): DiskChanges {
  const seen: { path: string; atMs: number }[] = [];
  const watchers: FSWatcher[] = [];
  const follow = (folder: string): void => {
    const note = (_: string, name: string | null): void =>
      void seen.push({ path: relative(root, join(folder, name ?? '')), atMs: performance.now() });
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

/** Resolves once nothing was written for `forMs`. Rejects, with what is written, when that does not come about. */
export async function comesToRest(layout: Layout, forMs: number, withinMs = SETTLE_MS): Promise<void> {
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
