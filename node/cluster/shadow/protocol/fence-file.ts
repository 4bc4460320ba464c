/**
 * The fence file, in which `peer` publishes until when `send` may start deliveries without consulting it. A closed
 * fence keeps this gateway from delivering messages that another one may have taken over.
 *
 * Times use this machine's monotonic clock (`process.hrtime.bigint()`), which restarts at each boot. The file therefore
 * records the boot id, and a file from another boot counts as a closed fence.
 *
 * A lease renewal only extends the time, every few seconds, and is not written. `send` fetches it as a `FenceExtension`,
 * which is valid for one edition of the file. Any other change creates a new edition and so invalidates earlier
 * extensions.
 */

import { randomUUID } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { z } from 'zod';
import { replaceFile } from '#node/platform/files/atomic/replace-file.ts';
import { WORLD_READABLE_MODE } from '#node/platform/files/modes.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';

/** The kernel generates a new value at each boot. */
export const BOOT_ID_FILE = '/proc/sys/kernel/random/boot_id';

const fenceSchema = z.object({
  v: z.literal(1),
  bootId: z.string(),
  edition: z.string().default(''),
  openUntilNs: z.string().regex(/^\d{1,20}$/),
  /** Messages whose ids lack this prefix always need a verdict from `peer`. Empty if none do. */
  askUnless: z.string(),
  graceMs: z.number().int().nonnegative(),
});

export interface FenceState {
  readonly openUntilNs: bigint;
  /** Messages whose ids lack this prefix always need a verdict from `peer`. Empty if none do. */
  readonly askUnless: string;
  /** After this long without a verdict, messages are sent anyway, because a delay is worse than a duplicate. */
  readonly graceMs: number;
}

export interface WrittenFence extends FenceState {
  readonly edition: string;
}

/** Keeps the fence open until this time, as long as the file has this edition. */
export type FenceExtension = Pick<WrittenFence, 'edition' | 'openUntilNs'>;

export interface FencePublisher {
  /** Throws if the file cannot be written. No extensions are given until a write succeeds. */
  publish(fence: FenceState): void;
  /** Returns null if no fence has been written. */
  extension(): FenceExtension | null;
}

export function readBootId(): string {
  return readFileSync(BOOT_ID_FILE, 'utf8').trim();
}

export function createFencePublisher(path: string, currentBootId: string): FencePublisher {
  let current: WrittenFence | null = null;
  return {
    publish(fence) {
      if (current !== null && isOnlyExtension(fence, current) && existsSync(path)) {
        current = { ...fence, edition: current.edition };
        return;
      }
      current = null;
      const next = { ...fence, edition: randomUUID() };
      writeFence(path, currentBootId, next);
      current = next;
    },
    extension: () => current && { edition: current.edition, openUntilNs: current.openUntilNs },
  };
}

const isOnlyExtension = (next: FenceState, previous: FenceState): boolean =>
  next.openUntilNs >= previous.openUntilNs &&
  next.askUnless === previous.askUnless &&
  next.graceMs === previous.graceMs;

function writeFence(
  path: string,
  currentBootId: string,
  { edition, openUntilNs, askUnless, graceMs }: WrittenFence,
): void {
  const stored = {
    v: 1,
    bootId: currentBootId,
    edition,
    openUntilNs: String(openUntilNs),
    askUnless,
    graceMs,
  };
  replaceFile(path, JSON.stringify(stored), WORLD_READABLE_MODE);
}

/** Returns null if there is no file, as on a standalone gateway. Throws if it is damaged or unreadable. */
export function readFence(path: string, currentBootId: () => string): WrittenFence | null {
  const text = readTextIfExists(path);
  if (text === null) return null;
  const stored = fenceSchema.parse(JSON.parse(text));
  const openUntilNs = stored.bootId === currentBootId() ? BigInt(stored.openUntilNs) : 0n;
  return { edition: stored.edition, openUntilNs, askUnless: stored.askUnless, graceMs: stored.graceMs };
}
