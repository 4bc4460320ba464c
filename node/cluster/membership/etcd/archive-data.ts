/**
 * Archives obsolete etcd data under a timestamped name. It keeps the newest directory of each of ARCHIVES_MAX
 * generations, plus ARCHIVES_MAX others. No serving member is ever started on them again. A generation is the life of
 * one etcd cluster; recovering from a lost majority starts the next.
 */
import { existsSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { Layout } from '#node/platform/config/layout.ts';
import { etcdFolder } from './local-etcd.ts';

const ARCHIVES_MAX = 5; // The same as in k3s.
const PREFIX = 'left-';

/** Returns the new path, or null if there was no data. */
export function archiveEtcdData(layout: Layout, generation: number): string | null {
  const folder = etcdFolder(layout, generation);
  if (!existsSync(folder)) return null;
  const archived = join(layout.etcd, `${PREFIX}gen${generation}-${Date.now()}`);
  renameSync(folder, archived);
  for (const name of expiredArchives(readdirSync(layout.etcd)))
    rmSync(join(layout.etcd, name), { recursive: true });
  return archived;
}

/** The archived directories of a generation, newest first. */
export function listArchivedEtcdFolders({ etcd }: Pick<Layout, 'etcd'>, generation: number): string[] {
  const names = existsSync(etcd) ? readdirSync(etcd) : [];
  const matching = names.filter((name) => name.startsWith(`${PREFIX}gen${generation}-`));
  return matching.sort((a, b) => parseTimestamp(b) - parseTimestamp(a)).map((name) => join(etcd, name));
}

export const latestArchivedEtcdFolder = (layout: Pick<Layout, 'etcd'>, generation: number): string | null =>
  listArchivedEtcdFolders(layout, generation)[0] ?? null;

/** Repeated attempts in one generation must not evict another generation's data, which may be its only copy. */
function expiredArchives(names: readonly string[]): string[] {
  const archived = names
    .filter((name) => name.startsWith(PREFIX))
    .sort((a, b) => parseTimestamp(b) - parseTimestamp(a));
  const generations = archived.map(generationPrefix);
  const isNewest = (name: string, i: number): boolean => generations.indexOf(generationPrefix(name)) === i;
  const newest = archived.filter(isNewest);
  const others = archived.filter((name, i) => !isNewest(name, i));
  return [...newest.slice(ARCHIVES_MAX), ...others.slice(ARCHIVES_MAX)];
}

const generationPrefix = (name: string): string => name.slice(0, name.lastIndexOf('-'));
const parseTimestamp = (name: string): number => Number(name.slice(name.lastIndexOf('-') + 1));
