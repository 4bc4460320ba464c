/** Keeps one process of a running gateway down. */
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { readLockHolder } from '#node/host/supervisor/process-lock.ts';
import type { ProcessName } from '#node/host/supervisor/process-table.ts';
import type { Gateway } from './run-gateway.ts';

const BUSY_MS = 60_000;

/** Kills the process. Its successor waits, as it would for a hung predecessor, until the returned function is called. */
export function keepProcessDown({ layout }: Gateway, name: ProcessName): () => void {
  const { root } = layout;
  const lock = new DatabaseSync(join(root, 'owners', `${name}.lock`), { timeout: BUSY_MS });
  process.kill(readLockHolder(root, name)?.pid ?? Number.NaN, 'SIGKILL');
  lock.exec('PRAGMA journal_mode=MEMORY; BEGIN EXCLUSIVE');
  return () => lock.close();
}
