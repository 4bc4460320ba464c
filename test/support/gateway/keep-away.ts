/** Takes one process of a running gateway away, as somebody does who stops it for good. */
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { lastHolder } from '#node/host/supervisor/process-lock.ts';
import type { ProcessName } from '#node/host/supervisor/process-table.ts';
import type { Gateway } from './run-gateway.ts';

const BUSY_MS = 60_000;

/** Killed; the next one waits, as for the end of one that hangs, until the function that is given back is called. */
export function keepAway({ layout }: Gateway, name: ProcessName): () => void {
  const { root } = layout;
  const lock = new DatabaseSync(join(root, 'owners', `${name}.lock`), { timeout: BUSY_MS });
  process.kill(lastHolder(root, name)?.pid ?? Number.NaN, 'SIGKILL');
  lock.exec('PRAGMA journal_mode=MEMORY; BEGIN EXCLUSIVE');
  return () => lock.close();
}
