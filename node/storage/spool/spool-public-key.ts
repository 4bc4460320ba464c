/**
 * The raw X25519 public key that messages are sealed to. `keys` writes it at its first start, and this waits until
 * then. It changes when a gateway is removed from the cluster, so it is re-read periodically.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { readIfExists } from '#node/platform/files/read-if-exists.ts';
import { beginWait } from '#node/platform/runtime/start-status.ts';

const RETRY_MS = 50;
const POLL_MS = 1000;
const KEY_BYTES = 32;

/** Returns the current key. */
export type SpoolPublicKey = () => Uint8Array;

export async function waitForSpoolPublicKey(path: string): Promise<SpoolPublicKey> {
  const endWait = beginWait('the spool key');
  let key = readKey(path);
  while (key === null) {
    await sleep(RETRY_MS);
    key = readKey(path);
  }
  endWait();
  let current = key;
  let readAtMs = performance.now();
  return () => {
    if (performance.now() - readAtMs < POLL_MS) return current;
    readAtMs = performance.now();
    current = readKey(path) ?? current;
    return current;
  };
}

/** Returns null if there is no key yet. */
function readKey(path: string): Buffer | null {
  const key = readIfExists(path);
  return key?.length === KEY_BYTES ? key : null;
}
