/**
 * Partners' submissions, sealed to the gateways. Each stays until a gateway has it in its mail pipeline. In a cluster
 * it is reserved for the gateway that fetched it, so that it is delivered once; another takes over only after that
 * gateway has been silent for a long time.
 */

import { mkdirSync, readdirSync, renameSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import { syncFolder } from '#node/platform/files/atomic/sync-folder.ts';
import { FOLDER_MODE } from '#node/platform/files/modes.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import { withTimeout } from '#node/platform/runtime/timeout.ts';

const NAME_PATTERN = /^[A-Za-z0-9._-]{1,200}$/;
const SUFFIX = '.sgf';
const HOLDER_SUFFIX = '.holder';
/** Well beyond the time that the other gateways need to take over a failed gateway's messages. */
const RESERVATION_TIMEOUT_MS = 600_000;
/** How long a gateway that released a submission must leave it to the others. Longer than a poll. */
const RELEASE_COOLDOWN_MS = 30_000;
/** After this, no gateway is likely to know the mailbox, and the one that has the submission keeps it. */
const RELEASE_AGE_MS_MAX = DAY_MS;
const COLLECT_TIMEOUT_MS = 8_000; // A longer wait would look like a hang in the browser.

export interface Outbox {
  /** Oldest first, since names start with a timestamp. */
  list(): { readonly name: string; readonly sizeBytes: number }[];
  /** Returns the file's path, or null if it does not exist or another gateway has reserved it. */
  fetch(name: string, gateway: string): string | null;
  /**
   * Ends the reservation of a gateway that does not know the submission's mailbox, as during a network partition.
   * Returns false if it should keep the submission, because no other gateway could take it.
   */
  release(name: string, gateway: string): boolean;
  /** Moves in a synced file. It is durable when this returns. */
  put(name: string, path: string): void;
  /** The submission has entered the mail pipeline. */
  markCollected(name: string): void;
  /**
   * Resolves true once a gateway has finished importing it, or false after a few seconds. Until then it may be on one disk
   * only, even if a gateway has fetched it: a built-in server shares its gateway's machine.
   */
  waitUntilCollected(name: string): Promise<boolean>;
  /** Records that a gateway is alive. */
  recordHeartbeat(gateway: string): void;
  /** Calls `notify` whenever a submission becomes available. Returns a function that unsubscribes. */
  onPut(notify: () => void): () => void;
}

export function openOutbox(folder: string, nowMs: () => number = () => performance.now()): Outbox {
  mkdirSync(folder, { recursive: true, mode: FOLDER_MODE });
  /** A double click can leave several waiters for one message. */
  const waiters = new Set<{ readonly name: string; readonly wake: () => void }>();
  const lastSeenMs = new Map<string, number>();
  /** When each gateway released a submission, by the submission's name. */
  const releasedAtMs = new Map<string, Map<string, number>>();
  const listeners = new Set<() => void>();
  const startedAtMs = nowMs();
  const entryPath = (name: string): string => join(folder, `${name}${SUFFIX}`);
  const holderPath = (name: string): string => join(folder, `${name}${HOLDER_SUFFIX}`);
  const exists = (name: string): boolean =>
    statSync(entryPath(name), { throwIfNoEntry: false }) !== undefined;

  return {
    list: () =>
      readdirSync(folder)
        .filter((file) => file.endsWith(SUFFIX))
        .sort()
        .map((file) => ({
          name: file.slice(0, -SUFFIX.length),
          sizeBytes: statSync(join(folder, file)).size,
        })),
    fetch(name, gateway) {
      if (!NAME_PATTERN.test(name) || !exists(name)) return null;
      const holder = readTextIfExists(holderPath(name));
      if (holder === gateway) return entryPath(name);
      if (nowMs() - (releasedAtMs.get(name)?.get(gateway) ?? -Infinity) < RELEASE_COOLDOWN_MS) return null;
      if (holder !== null && nowMs() - (lastSeenMs.get(holder) ?? startedAtMs) < RESERVATION_TIMEOUT_MS)
        return null;
      writeDurable(holderPath(name), gateway);
      return entryPath(name);
    },
    release(name, gateway) {
      if (!NAME_PATTERN.test(name) || !exists(name) || readTextIfExists(holderPath(name)) !== gateway)
        return true;
      const hasOtherGateway = [...lastSeenMs].some(
        ([other, seenAtMs]) => other !== gateway && nowMs() - seenAtMs < RELEASE_COOLDOWN_MS,
      );
      if (!hasOtherGateway || Date.now() - statSync(entryPath(name)).mtimeMs > RELEASE_AGE_MS_MAX)
        return false;
      releasedAtMs.set(name, (releasedAtMs.get(name) ?? new Map<string, number>()).set(gateway, nowMs()));
      rmSync(holderPath(name));
      for (const notify of listeners) notify();
      return true;
    },
    put(name, path) {
      if (!NAME_PATTERN.test(name)) throw new Error('invalid outbox entry name');
      renameSync(path, entryPath(name));
      syncFolder(folder);
      for (const notify of listeners) notify();
    },
    markCollected(name) {
      if (!NAME_PATTERN.test(name)) return;
      rmSync(entryPath(name), { force: true });
      rmSync(holderPath(name), { force: true });
      releasedAtMs.delete(name);
      for (const waiter of waiters) if (waiter.name === name) waiter.wake();
    },
    async waitUntilCollected(name) {
      if (!exists(name)) return true;
      const collected = Promise.withResolvers<boolean>();
      const waiter = { name, wake: () => collected.resolve(true) };
      waiters.add(waiter);
      return withTimeout(collected.promise, COLLECT_TIMEOUT_MS, () => false).finally(() =>
        waiters.delete(waiter),
      );
    },
    recordHeartbeat: (gateway) => void lastSeenMs.set(gateway, nowMs()),
    onPut(notify) {
      listeners.add(notify);
      return () => listeners.delete(notify);
    },
  };
}
