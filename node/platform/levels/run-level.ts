/**
 * This gateway's run level, in a file that `web` writes and that `receive`, `protect` and `send` follow. The default is
 * `running`.
 */
import { join } from 'node:path';
import { z } from 'zod';
import { RUN_LEVELS, type RunLevel } from '#domain/admin/system/machine-events.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { publishedFile } from '#node/platform/files/published-file.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import type { Log } from '#node/platform/runtime/log.ts';

const schema = z.object({
  level: z.enum(RUN_LEVELS),
  sinceMs: z.number(),
  actor: z.string(),
  reason: z.string(),
});
export type SetRunLevel = z.infer<typeof schema>;

const fileOf = ({ levels }: Layout): string => join(levels, 'run.json');
const parse = (text: string): SetRunLevel => schema.parse(JSON.parse(text));

export const writeRunLevel = (layout: Layout, set: SetRunLevel): void =>
  writeDurable(fileOf(layout), JSON.stringify(set));

/** Returns null if it was never set. */
export function readRunLevel(layout: Layout): SetRunLevel | null {
  const text = readTextIfExists(fileOf(layout));
  return text === null ? null : parse(text);
}

/** The result is cheap enough to call for each message. A change takes effect within a second. */
export function followRunLevel(layout: Layout, log: Log): () => RunLevel {
  const path = fileOf(layout);
  if (process.permission?.has('fs.read', path) === false) {
    log.warn({ path }, 'this unit cannot read the run level and will ignore it: add --allow-fs-read');
    return () => 'running';
  }
  const published = publishedFile(path, parse, log);
  return () => published()?.level ?? 'running';
}
