/** Partners' submissions, sealed to the gateways. Each stays until a gateway has it in its mail pipeline. */

import { mkdirSync, readdirSync, renameSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import { syncFolder } from '#node/platform/files/atomic/sync-folder.ts';
import { FOLDER_MODE } from '#node/platform/files/modes.ts';
import { withTimeout } from '#node/platform/runtime/timeout.ts';
import { Reservations } from './reservations.ts';

const NAME_PATTERN = /^[A-Za-z0-9._-]{1,200}$/;
const SUFFIX = '.sgf';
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
  const listeners = new Set<() => void>();
  const reservations = new Reservations(folder, nowMs);
  const entryPath = (name: string): string => join(folder, `${name}${SUFFIX}`);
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
      return reservations.tryReserve(name, gateway) ? entryPath(name) : null;
    },
    release(name, gateway) {
      if (!NAME_PATTERN.test(name) || !exists(name) || reservations.getHolder(name) !== gateway) return true;
      if (!reservations.hasOtherGateway(gateway)) return false;
      if (Date.now() - statSync(entryPath(name)).mtimeMs > RELEASE_AGE_MS_MAX) return false;
      reservations.release(name, gateway);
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
      reservations.remove(name);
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
    recordHeartbeat: (gateway) => reservations.recordHeartbeat(gateway),
    onPut(notify) {
      listeners.add(notify);
      return () => listeners.delete(notify);
    },
  };
}
