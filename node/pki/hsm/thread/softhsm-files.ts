/**
 * Syncs SoftHSM's files to disk, which it never does itself. A real device has stored a key durably when it responds,
 * and the gateway relies on that: it drops the old cluster key moments later, so a power cut could otherwise lose both.
 */
import { closeSync, existsSync, fsyncSync, openSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import type { TokenDetails } from './token-session.ts';

/** Linux writes files back within a minute. Older files are skipped, since a token may have thousands. */
const RECENT_MS = 10 * MINUTE_MS;
/** Timestamp granularity: within this time a file can change again and keep its ctime. */
const TICK_MS = 2000;
/** From other users' tokens in the same folder, and from objects that were just destroyed. */
const IGNORED_ERRORS = ['EACCES', 'ENOENT'];

/** The ctime of each recent file when this thread last synced it. */
const synced = new Map<string, number>();

/** SoftHSM's search order (softhsm2.conf(5)). The last three are the defaults of Debian, Red Hat and a source build. */
const configFiles = (): (string | undefined)[] => [
  process.env.SOFTHSM2_CONF,
  join(homedir(), '.config/softhsm2/softhsm2.conf'),
  '/etc/softhsm/softhsm2.conf',
  '/etc/softhsm2.conf',
  '/usr/local/etc/softhsm2.conf',
];

function findTokensFolder(): string | undefined {
  const file = configFiles().find((path) => path !== undefined && existsSync(path));
  return file && /^\s*directories\.tokendir\s*=\s*([^#\n]*[^#\s])/m.exec(readFileSync(file, 'utf8'))?.[1];
}

const isSoftHsm = (manufacturer: string): boolean => manufacturer.startsWith('SoftHSM');

/** Undefined for other modules. The folder's name is a UUID that ends in the serial number. */
export function findSoftHsmFolder({
  manufacturer,
  serial,
}: Pick<TokenDetails, 'manufacturer' | 'serial'>): string | undefined {
  const folder = isSoftHsm(manufacturer) ? findTokensFolder() : undefined;
  if (folder === undefined) return undefined;
  const name = readdirSync(folder).find((entry) => entry.replaceAll('-', '').endsWith(serial));
  return name && join(folder, name);
}

/** Does nothing for other modules. Throws on a disk error. */
export function syncSoftHsm({ manufacturer }: Pick<TokenDetails, 'manufacturer'>): void {
  const folder = isSoftHsm(manufacturer) ? findTokensFolder() : undefined;
  if (folder !== undefined) syncRecent(folder, Date.now() - RECENT_MS);
}

function syncRecent(path: string, sinceMs: number): void {
  try {
    const stats = statSync(path);
    if (stats.isDirectory()) for (const name of readdirSync(path)) syncRecent(join(path, name), sinceMs);
    if (stats.ctimeMs < sinceMs) synced.delete(path);
    if (stats.ctimeMs < sinceMs || synced.get(path) === stats.ctimeMs) return;
    const isSettled = Date.now() - stats.ctimeMs > TICK_MS;
    const file = openSync(path, 'r');
    try {
      fsyncSync(file);
      if (isSettled) synced.set(path, stats.ctimeMs);
    } finally {
      closeSync(file);
    }
  } catch (error) {
    if (!IGNORED_ERRORS.includes((error as NodeJS.ErrnoException).code ?? '')) throw error;
  }
}
