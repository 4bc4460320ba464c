/**
 * Moves obsolete etcd data aside under a timestamped name. It keeps the newest directory of each of KEPT generations,
 * plus KEPT others. No serving member is ever started on them again.
 */
import { existsSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { Layout } from '#node/platform/config/layout.ts';
import { etcdFolder } from './local-etcd.ts';

const KEPT = 5; // The same as in k3s.
const PREFIX = 'left-';

/** Returns the new path, or null if there was no data. */
export function setEtcdAside(layout: Layout, generation: number): string | null {
  const folder = etcdFolder(layout, generation);
  if (!existsSync(folder)) return null;
  const aside = join(layout.etcd, `${PREFIX}gen${generation}-${Date.now()}`);
  renameSync(folder, aside);
  for (const name of surplus(readdirSync(layout.etcd))) rmSync(join(layout.etcd, name), { recursive: true });
  return aside;
}

/** The newest directory set aside for a generation, or null. */
export function etcdSetAside({ etcd }: Pick<Layout, 'etcd'>, generation: number): string | null {
  const names = existsSync(etcd) ? readdirSync(etcd) : [];
  const ours = names.filter((name) => name.startsWith(`${PREFIX}gen${generation}-`));
  const [newest] = ours.sort((a, b) => timeOf(b) - timeOf(a));
  return newest === undefined ? null : join(etcd, newest);
}

/** Repeated attempts in one generation must not evict another generation's data, which may be its only copy. */
function surplus(names: readonly string[]): string[] {
  const aside = names.filter((name) => name.startsWith(PREFIX)).sort((a, b) => timeOf(b) - timeOf(a));
  const generations = aside.map(generationOf);
  const isNewest = (name: string, i: number): boolean => generations.indexOf(generationOf(name)) === i;
  const newest = aside.filter(isNewest);
  const others = aside.filter((name, i) => !isNewest(name, i));
  return [...newest.slice(KEPT), ...others.slice(KEPT)];
}

const generationOf = (name: string): string => name.slice(0, name.lastIndexOf('-'));
const timeOf = (name: string): number => Number(name.slice(name.lastIndexOf('-') + 1));
