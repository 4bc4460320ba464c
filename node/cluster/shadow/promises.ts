/**
 * Promises not to take over a gateway's spool for a while (Patroni's failsafe mode).
 *
 * A gateway cut off from the engine keeps delivering while every holder of its copies has promised. A promise is on disk
 * before it is given, by this machine's monotonic clock, so that a restarted process keeps it; after a reboot it is
 * over only when the longest one would be.
 */
import { join } from 'node:path';
import { z } from 'zod';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import { PROMISE_MS_MAX } from './timing.ts';

const promiseSchema = z.object({ bootId: z.string(), untilNs: z.string().regex(/^\d{1,20}$/) });

export interface Promises {
  give(owner: string, forMs: number): void;
  mayClaim(owner: string): boolean;
}

export interface PromisesOptions {
  folderOf(owner: string): string;
  readonly bootId: string;
  /** Of a monotonic clock that begins at boot. */
  readonly nowNs: () => bigint;
}

export function promisesIn({ folderOf, bootId, nowNs }: PromisesOptions): Promises {
  const until = new Map<string, bigint>();

  function untilOf(owner: string): bigint {
    const known = until.get(owner) ?? readPromise(folderOf(owner), bootId);
    until.set(owner, known);
    return known;
  }

  return {
    give(owner, forMs) {
      const untilNs = nowNs() + BigInt(forMs) * 1_000_000n;
      if (untilNs <= untilOf(owner)) return;
      writeDurable(pathIn(folderOf(owner)), JSON.stringify({ bootId, untilNs: String(untilNs) }));
      until.set(owner, untilNs);
    },
    mayClaim: (owner) => nowNs() >= untilOf(owner),
  };
}

const pathIn = (folder: string): string => join(folder, 'promise.json');

function readPromise(folder: string, bootId: string): bigint {
  const text = readTextIfExists(pathIn(folder));
  if (text === null) return 0n;
  const promise = promiseIn(text);
  // The clock of another boot says nothing, nor does a damaged file; it began at zero, and no promise is longer than this.
  if (promise?.bootId !== bootId) return BigInt(PROMISE_MS_MAX) * 1_000_000n;
  return BigInt(promise.untilNs);
}

function promiseIn(text: string): z.infer<typeof promiseSchema> | null {
  try {
    return promiseSchema.parse(JSON.parse(text));
  } catch {
    return null;
  }
}
