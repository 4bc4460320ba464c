/**
 * SoftHSM keeps its objects in files, and never asks the system to put them on the disk. A device has a key for good when it answers.
 * The gateway counts on that: it drops the old cluster key a moment later, and a power cut would leave neither. So it syncs the files.
 */
import { closeSync, existsSync, fsyncSync, openSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import type { TokenFacts } from './token-session.ts';

/** Linux writes a file back within a minute. Older ones are left alone: a token may have thousands. */
const RECENT_MS = 10 * 60_000;
/** Within so long a file may change once more and show the same time. */
const TICK_MS = 2000;
/** Of other users' tokens in the same folder, and of objects that were destroyed a moment ago. */
const IGNORED_ERRORS = ['EACCES', 'ENOENT'];

/** When each recent file was changed, as this thread has synced it. */
const synced = new Map<string, number>();

/** Where SoftHSM looks, in its order (softhsm2.conf(5)); the last three are as Debian, Red Hat and its own build have it. */
const settingsFiles = (): (string | undefined)[] => [
  process.env.SOFTHSM2_CONF,
  join(homedir(), '.config/softhsm2/softhsm2.conf'),
  '/etc/softhsm/softhsm2.conf',
  '/etc/softhsm2.conf',
  '/usr/local/etc/softhsm2.conf',
];

function tokensFolder(): string | undefined {
  const file = settingsFiles().find((path) => path !== undefined && existsSync(path));
  return file && /^\s*directories\.tokendir\s*=\s*([^#\n]*[^#\s])/m.exec(readFileSync(file, 'utf8'))?.[1];
}

/** Nothing for any other module. Throws when the disk refuses. */
export function syncSoftHsm({ manufacturer }: Pick<TokenFacts, 'manufacturer'>): void {
  const folder = manufacturer.startsWith('SoftHSM') ? tokensFolder() : undefined;
  if (folder !== undefined) syncRecent(folder, Date.now() - RECENT_MS);
}

function syncRecent(path: string, sinceMs: number): void {
  try {
    const found = statSync(path);
    if (found.isDirectory()) for (const name of readdirSync(path)) syncRecent(join(path, name), sinceMs);
    if (found.ctimeMs < sinceMs) synced.delete(path);
    if (found.ctimeMs < sinceMs || synced.get(path) === found.ctimeMs) return;
    const isSettled = Date.now() - found.ctimeMs > TICK_MS;
    const file = openSync(path, 'r');
    try {
      fsyncSync(file);
      if (isSettled) synced.set(path, found.ctimeMs);
    } finally {
      closeSync(file);
    }
  } catch (error) {
    if (!IGNORED_ERRORS.includes((error as NodeJS.ErrnoException).code ?? '')) throw error;
  }
}
