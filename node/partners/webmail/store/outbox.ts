/**
 * Partners' submissions, sealed to the gateways. Each stays until a gateway has it in its mail pipeline. In a cluster
 * it is reserved for the gateway that fetched it, so that it is delivered once; another takes over only after that
 * gateway has been silent for a long time.
 */

import { mkdirSync, readdirSync, renameSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { syncFolder } from '#node/platform/files/atomic/sync-folder.ts';
import { FOLDER_MODE } from '#node/platform/files/modes.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import { withTimeout } from '#node/platform/runtime/timeout.ts';

const NAME = /^[A-Za-z0-9._-]{1,200}$/;
const SUFFIX = '.sgf';
const HOLDER_SUFFIX = '.holder';
/** Long after the other gateways have taken over everything that it had accepted. */
const RESERVATION_TIMEOUT_MS = 600_000;
/** How long a gateway that gave a submission back must leave it to the others. Longer than a poll. */
const GIVEN_BACK_MS = 30_000;
/** After this, no gateway is likely to know the mailbox, and the one that has the submission keeps it. */
const GIVE_BACK_AGE_MS_MAX = 86_400_000;

export interface Outbox {
  /** Oldest first, since names start with a timestamp. */
  list(): { readonly name: string; readonly sizeBytes: number }[];
  /** Returns the file's path, or null if it does not exist or another gateway has reserved it. */
  fetch(name: string, gateway: string): string | null;
  /**
   * Ends the reservation of a gateway that does not know the submission's mailbox, as during a network partition.
   * Returns false if it should keep the submission, because no other gateway could take it.
   */
  giveBack(name: string, gateway: string): boolean;
  /** Moves in a synced file. It is durable when this returns. */
  put(name: string, path: string): void;
  /** The gateway has it on stable storage. */
  kept(name: string): void;
  /** The submission has entered the mail pipeline. */
  taken(name: string): void;
  /** Resolves true when a gateway has it, or false after `withinMs`. */
  whenTaken(name: string, withinMs: number): Promise<boolean>;
  /** Records that a gateway is alive. */
  heard(gateway: string): void;
  /** Calls `notify` whenever a submission becomes available. Returns a function that unsubscribes. */
  onPut(notify: () => void): () => void;
}

export function openOutbox(folder: string, nowMs: () => number = () => performance.now()): Outbox {
  mkdirSync(folder, { recursive: true, mode: FOLDER_MODE });
  /** A double click can leave several waiters for one message. */
  const waiting = new Set<{ readonly name: string; readonly end: () => void }>();
  const storedByGateway = new Set<string>();
  const lastSeenMs = new Map<string, number>();
  /** When each gateway gave a submission back, by the submission's name. */
  const givenBack = new Map<string, Map<string, number>>();
  const listeners = new Set<() => void>();
  const startedAtMs = nowMs();
  const pathOf = (name: string): string => join(folder, `${name}${SUFFIX}`);
  const holderOf = (name: string): string => join(folder, `${name}${HOLDER_SUFFIX}`);
  const exists = (name: string): boolean => statSync(pathOf(name), { throwIfNoEntry: false }) !== undefined;
  const notifyWaiting = (name: string): void => {
    for (const waiter of [...waiting]) if (waiter.name === name) waiter.end();
  };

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
      if (!NAME.test(name) || !exists(name)) return null;
      const holder = readTextIfExists(holderOf(name));
      if (holder === gateway) return pathOf(name);
      if (nowMs() - (givenBack.get(name)?.get(gateway) ?? -Infinity) < GIVEN_BACK_MS) return null;
      if (holder !== null && nowMs() - (lastSeenMs.get(holder) ?? startedAtMs) < RESERVATION_TIMEOUT_MS)
        return null;
      writeDurable(holderOf(name), gateway);
      return pathOf(name);
    },
    giveBack(name, gateway) {
      if (!NAME.test(name) || !exists(name) || readTextIfExists(holderOf(name)) !== gateway) return true;
      const hasOther = [...lastSeenMs].some(
        ([other, at]) => other !== gateway && nowMs() - at < GIVEN_BACK_MS,
      );
      if (!hasOther || Date.now() - statSync(pathOf(name)).mtimeMs > GIVE_BACK_AGE_MS_MAX) return false;
      givenBack.set(name, (givenBack.get(name) ?? new Map<string, number>()).set(gateway, nowMs()));
      rmSync(holderOf(name));
      for (const notify of listeners) notify();
      return true;
    },
    put(name, path) {
      if (!NAME.test(name)) throw new Error('invalid outbox entry name');
      renameSync(path, pathOf(name));
      syncFolder(folder);
      for (const notify of listeners) notify();
    },
    kept(name) {
      if (!NAME.test(name) || !exists(name)) return;
      storedByGateway.add(name);
      notifyWaiting(name);
    },
    taken(name) {
      if (!NAME.test(name)) return;
      rmSync(pathOf(name), { force: true });
      rmSync(holderOf(name), { force: true });
      storedByGateway.delete(name);
      givenBack.delete(name);
      notifyWaiting(name);
    },
    async whenTaken(name, withinMs) {
      if (storedByGateway.has(name) || !exists(name)) return true;
      const taken = Promise.withResolvers<boolean>();
      const waiter = { name, end: () => taken.resolve(true) };
      waiting.add(waiter);
      return withTimeout(taken.promise, withinMs, () => false).finally(() => waiting.delete(waiter));
    },
    heard: (gateway) => void lastSeenMs.set(gateway, nowMs()),
    onPut(notify) {
      listeners.add(notify);
      return () => listeners.delete(notify);
    },
  };
}
