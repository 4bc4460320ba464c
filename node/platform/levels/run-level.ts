/**
 * This gateway's run level, in a file that `web` writes and that `receive`, `protect` and `send` follow. The default is
 * `running`.
 */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import { POWER_ACTIONS, RUN_LEVELS, type RunLevel } from '#domain/admin/system/machine-events.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { watchPublishedFile } from '#node/platform/files/published-file.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import type { Log } from '#node/platform/runtime/log.ts';

const schema = z.object({
  level: z.enum(RUN_LEVELS),
  sinceMs: z.number(),
  /** When the level expires. Only a failover drill sets this. */
  untilMs: z.number().optional(),
  /** The gateway drains before this action. The level ends when the gateway next starts. */
  power: z.enum(POWER_ACTIONS).optional(),
  actor: z.string(),
  reason: z.string(),
});
export type RunLevelState = z.infer<typeof schema>;

const runLevelPath = ({ levels }: Layout): string => join(levels, 'run.json');
const parse = (text: string): RunLevelState => schema.parse(JSON.parse(text));

const POWER_ACTION_TIMEOUT_MS = 600_000; // If the host is still up by then, the request was lost.

/** A clock that is set back also ends a temporary level, rather than extending it. */
function unlessExpired(state: RunLevelState | null | undefined): RunLevelState | null {
  if (!state) return null;
  const untilMs = state.power ? state.sinceMs + POWER_ACTION_TIMEOUT_MS : state.untilMs;
  if (untilMs === undefined) return state;
  const nowMs = Date.now();
  return nowMs >= untilMs || nowMs < state.sinceMs ? null : state;
}

export const writeRunLevel = (layout: Layout, state: RunLevelState): void =>
  writeDurable(runLevelPath(layout), JSON.stringify(state));

/** Returns null if it was never set, or has expired. */
export function readRunLevel(layout: Layout): RunLevelState | null {
  const text = readTextIfExists(runLevelPath(layout));
  return text === null ? null : unlessExpired(parse(text));
}

/** Ends the drain that preceded a reboot or shutdown. */
export function endPowerDrain(layout: Layout): void {
  try {
    if (readRunLevel(layout)?.power) rmSync(runLevelPath(layout));
  } catch {
    // A damaged file is left to its readers, which report it.
  }
}

/** The returned function is cheap enough to call for each message. A change takes effect within a second. */
export function watchRunLevel(layout: Layout, log: Log): () => RunLevel {
  const current = watchRunLevelFile(layout, log);
  return () => current()?.level ?? 'running';
}

/** Returns a function that reports whether a failover drill has this gateway out of service. */
export function watchDrillState(layout: Layout, log: Log): () => boolean {
  const current = watchRunLevelFile(layout, log);
  return () => current()?.untilMs !== undefined;
}

function watchRunLevelFile(layout: Layout, log: Log): () => RunLevelState | null {
  const path = runLevelPath(layout);
  if (process.permission?.has('fs.read', path) === false) {
    log.warn({ path }, 'this unit cannot read the run level and will ignore it: add --allow-fs-read');
    return () => null;
  }
  const readPublished = watchPublishedFile(path, parse, log);
  return () => unlessExpired(readPublished());
}
