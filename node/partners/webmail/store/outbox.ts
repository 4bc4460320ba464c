/**
 * What partners have written, sealed to the gateways. It stays until one of them has it in its mail line; in a cluster that is the one
 * that has fetched it, so that it arrives once. Another one takes it over when that gateway has been silent for long.
 */

import { mkdirSync, readdirSync, renameSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { FOLDER_MODE } from '#node/platform/files/modes.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import { syncFolder } from '#node/platform/files/sync-folder.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';

const NAME = /^[A-Za-z0-9._-]{1,200}$/;
const SUFFIX = '.sgf';
const HOLDER_SUFFIX = '.holder';
/** Its other gateways have taken over all that it had accepted long before. */
const SILENT_MS = 600_000;

export interface Outbox {
  /** Oldest first: names begin with their time. */
  list(): { readonly name: string; readonly sizeBytes: number }[];
  /** Null: there is none of this name, or another gateway has fetched it. */
  fetch(name: string, gateway: string): string | null;
  /** Takes a synced file; durable when it returns. */
  put(name: string, path: string): void;
  /** The gateway has it on stable storage. */
  kept(name: string): void;
  /** It is in the mail line. */
  taken(name: string): void;
  /** Resolves when a gateway has it; false after `withinMs`. */
  whenTaken(name: string, withinMs: number): Promise<boolean>;
  /** This gateway is there. */
  heard(gateway: string): void;
  /** Calls back at the next `put`, until the given function is called. */
  onPut(notify: () => void): () => void;
}

export function openOutbox(folder: string, nowMs: () => number = () => performance.now()): Outbox {
  mkdirSync(folder, { recursive: true, mode: FOLDER_MODE });
  /** Of the same mail there are several after a double click. */
  const waiting = new Set<{ readonly name: string; readonly end: () => void }>();
  const keptOnes = new Set<string>();
  const heardMs = new Map<string, number>();
  const listeners = new Set<() => void>();
  const beganMs = nowMs();
  const at = (name: string): string => join(folder, `${name}${SUFFIX}`);
  const holderOf = (name: string): string => join(folder, `${name}${HOLDER_SUFFIX}`);
  const exists = (name: string): boolean => statSync(at(name), { throwIfNoEntry: false }) !== undefined;
  const notifyWaiting = (name: string): void => {
    for (const one of [...waiting]) if (one.name === name) one.end();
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
      if (holder === gateway) return at(name);
      if (holder !== null && nowMs() - (heardMs.get(holder) ?? beganMs) < SILENT_MS) return null;
      writeDurable(holderOf(name), gateway);
      return at(name);
    },
    put(name, path) {
      if (!NAME.test(name)) throw new Error('invalid outbox entry name');
      renameSync(path, at(name));
      syncFolder(folder);
      for (const notify of listeners) notify();
    },
    kept(name) {
      if (!NAME.test(name) || !exists(name)) return;
      keptOnes.add(name);
      notifyWaiting(name);
    },
    taken(name) {
      if (!NAME.test(name)) return;
      rmSync(at(name), { force: true });
      rmSync(holderOf(name), { force: true });
      keptOnes.delete(name);
      notifyWaiting(name);
    },
    whenTaken: (name, withinMs) =>
      new Promise((resolve) => {
        const end = (isTaken: boolean): void => {
          clearTimeout(timer);
          waiting.delete(one);
          resolve(isTaken);
        };
        const one = { name, end: () => end(true) };
        const timer = setTimeout(() => end(false), withinMs);
        waiting.add(one);
        if (keptOnes.has(name) || !exists(name)) end(true);
      }),
    heard: (gateway) => void heardMs.set(gateway, nowMs()),
    onPut(notify) {
      listeners.add(notify);
      return () => listeners.delete(notify);
    },
  };
}
