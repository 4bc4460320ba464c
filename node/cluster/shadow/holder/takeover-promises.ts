/**
 * Promises not to take over a gateway's spool for a while (like Patroni's failsafe mode).
 *
 * A gateway that is cut off from etcd keeps delivering as long as every holder of its copies has promised. A promise is
 * persisted before it is given, in this machine's monotonic time, so that it survives a process restart. After a reboot
 * it is assumed to last as long as the longest possible promise.
 */
import { join } from 'node:path';
import { z } from 'zod';
import { parseJsonOrNull } from '#domain/kernel/parse-json.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import { msToNs, PROMISE_MS_MAX } from '../protocol/timing.ts';

const promiseSchema = z.object({ bootId: z.string(), untilNs: z.string().regex(/^\d{1,20}$/) });

export interface TakeoverPromises {
  grant(owner: string, durationMs: number): void;
  canClaim(owner: string): boolean;
}

export interface PromisesOptions {
  ownerFolder(owner: string): string;
  readonly bootId: string;
  /** A monotonic clock that starts at boot. */
  readonly nowNs: () => bigint;
}

export function createTakeoverPromises({ ownerFolder, bootId, nowNs }: PromisesOptions): TakeoverPromises {
  const expiries = new Map<string, bigint>();

  function getExpiry(owner: string): bigint {
    const expiry = expiries.get(owner) ?? readPromise(ownerFolder(owner), bootId);
    expiries.set(owner, expiry);
    return expiry;
  }

  return {
    grant(owner, durationMs) {
      const untilNs = nowNs() + msToNs(durationMs);
      if (untilNs <= getExpiry(owner)) return;
      writeDurable(promisePath(ownerFolder(owner)), JSON.stringify({ bootId, untilNs: String(untilNs) }));
      expiries.set(owner, untilNs);
    },
    canClaim: (owner) => nowNs() >= getExpiry(owner),
  };
}

const promisePath = (folder: string): string => join(folder, 'promise.json');

function readPromise(folder: string, bootId: string): bigint {
  const text = readTextIfExists(promisePath(folder));
  if (text === null) return 0n;
  const promise = promiseSchema.safeParse(parseJsonOrNull(text)).data;
  // A time from another boot or a damaged file is meaningless. The clock started at zero, and no promise lasts longer
  // than this.
  if (promise?.bootId !== bootId) return msToNs(PROMISE_MS_MAX);
  return BigInt(promise.untilNs);
}
