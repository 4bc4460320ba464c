/**
 * Until when `send` may begin deliveries without asking, told by `peer` in a small file.
 *
 * Times are of this machine's monotonic clock (`process.hrtime.bigint()`), which begins anew at each boot: the file
 * names the boot it was written in, and of another boot it says nothing but that one has to ask.
 *
 * A renewed lease only moves the time on, every few seconds. That is not written: `send` asks for it (`Extension`), and the answer
 * counts for one edition of the file. Every other change is a new edition, and so ends what was told before.
 */

import { randomUUID } from 'node:crypto';
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { z } from 'zod';
import { SHOWN_MODE } from '#node/platform/files/modes.ts';

/** Of the kernel: a new value at each boot. */
export const BOOT_ID_FILE = '/proc/sys/kernel/random/boot_id';

const fenceSchema = z.object({
  v: z.literal(1),
  bootId: z.string(),
  edition: z.string().default(''),
  openUntilNs: z.string().regex(/^\d{1,20}$/),
  /** Mails whose names do not begin with it are asked for, whatever the time; empty: none are. */
  askUnless: z.string(),
  graceMs: z.number().int().nonnegative(),
});

export interface FenceState {
  readonly openUntilNs: bigint;
  readonly askUnless: string;
  /** After so long without an answer mails go out all the same: late is worse than twice. */
  readonly graceMs: number;
}

export interface WrittenFence extends FenceState {
  readonly edition: string;
}

/** While the file is of this edition, the fence is open until then. */
export type Extension = Pick<WrittenFence, 'edition' | 'openUntilNs'>;

export interface FencePublisher {
  /** Throws when the file cannot be written; nothing is extended from then on until it is. */
  publish(fence: FenceState): void;
  /** Null: nothing is written. */
  extension(): Extension | null;
}

export function bootId(): string {
  return readFileSync(BOOT_ID_FILE, 'utf8').trim();
}

export function fencePublisher(path: string, boot: string): FencePublisher {
  let current: WrittenFence | null = null;
  return {
    publish(fence) {
      if (current !== null && onlyLastsLonger(fence, current) && existsSync(path)) {
        current = { ...fence, edition: current.edition };
        return;
      }
      current = null;
      const next = { ...fence, edition: randomUUID() };
      writeFence(path, boot, next);
      current = next;
    },
    extension: () => current && { edition: current.edition, openUntilNs: current.openUntilNs },
  };
}

const onlyLastsLonger = (next: FenceState, before: FenceState): boolean =>
  next.openUntilNs >= before.openUntilNs &&
  next.askUnless === before.askUnless &&
  next.graceMs === before.graceMs;

function writeFence(
  path: string,
  boot: string,
  { edition, openUntilNs, askUnless, graceMs }: WrittenFence,
): void {
  const stored = { v: 1, bootId: boot, edition, openUntilNs: String(openUntilNs), askUnless, graceMs };
  writeFileSync(`${path}.new`, JSON.stringify(stored), { mode: SHOWN_MODE });
  renameSync(`${path}.new`, path);
}

/** null: there is none, so the gateway is on its own. Throws when it is damaged or cannot be read. */
export function readFence(path: string, boot: () => string): WrittenFence | null {
  let text: string;
  try {
    text = readFileSync(path, 'utf8');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null;
    throw error;
  }
  const stored = fenceSchema.parse(JSON.parse(text));
  const openUntilNs = stored.bootId === boot() ? BigInt(stored.openUntilNs) : 0n;
  return { edition: stored.edition, openUntilNs, askUnless: stored.askUnless, graceMs: stored.graceMs };
}
