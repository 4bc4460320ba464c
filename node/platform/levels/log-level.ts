/** A temporary log level, in a file that `web` writes. Each process reverts by itself when it expires, even if `web` is down. */
import { join } from 'node:path';
import { z } from 'zod';
import type { Layout } from '#node/platform/config/layout.ts';
import { watchPublishedFile } from '#node/platform/files/published-file.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import type { ProcessContext } from '#node/platform/runtime/running-process.ts';

const POLL_MS = 1000;

export const LOG_LEVELS = ['debug', 'info', 'warn', 'error'] as const;

const schema = z.object({ level: z.enum(LOG_LEVELS), untilMs: z.number() });
export type LogLevelOverride = z.infer<typeof schema>;

const logLevelPath = ({ levels }: Layout): string => join(levels, 'log.json');
const parse = (text: string): LogLevelOverride => schema.parse(JSON.parse(text));
const unlessExpired = (override: LogLevelOverride | null, nowMs: number): LogLevelOverride | null =>
  override !== null && nowMs < override.untilMs ? override : null;

/** Null restores the default level. */
export function writeLogLevel(layout: Layout, override: LogLevelOverride | null): void {
  writeDurable(logLevelPath(layout), JSON.stringify(override ?? { level: 'info', untilMs: 0 }));
}

/** Returns null if the default level applies. */
export function readLogLevel(layout: Layout, nowMs: number): LogLevelOverride | null {
  const text = readTextIfExists(logLevelPath(layout));
  return unlessExpired(text === null ? null : parse(text), nowMs);
}

/** Applies changes for the life of the process. */
export function followLogLevel({ layout, log }: Pick<ProcessContext, 'layout' | 'log'>): void {
  if (process.permission?.has('fs.read', logLevelPath(layout)) === false) return;
  const defaultLevel = log.level;
  const readPublished = watchPublishedFile(logLevelPath(layout), parse, log);
  const check = (): void => {
    const level = unlessExpired(readPublished(), Date.now())?.level ?? defaultLevel;
    if (level === log.level) return;
    log.level = level;
    log.info({ to: level }, 'log level changed');
  };
  check();
  setInterval(check, POLL_MS).unref();
}
