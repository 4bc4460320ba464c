/**
 * The raw X25519 public key that messages are sealed to. `keys` writes it at its first start, and this waits until
 * then. It changes when a gateway is removed from the cluster, so it is re-read periodically.
 */
import { setTimeout as wait } from 'node:timers/promises';
import { readIfExists } from '#node/platform/files/read-if-exists.ts';

const WAIT_MS = 60_000; // How long to wait for `keys` at first start. The supervisor then retries.
const RETRY_MS = 50;
const POLL_MS = 1000;
const KEY_BYTES = 32;

/** Returns the current key. */
export type SpoolPublicKey = () => Uint8Array;

export async function spoolPublicKey(path: string): Promise<SpoolPublicKey> {
  const untilMs = performance.now() + WAIT_MS;
  let key = readKey(path);
  while (key === null) {
    if (performance.now() > untilMs) throw new Error(`no spool key in ${path}`);
    await wait(RETRY_MS);
    key = readKey(path);
  }
  let known = key;
  let readAtMs = performance.now();
  return () => {
    if (performance.now() - readAtMs < POLL_MS) return known;
    readAtMs = performance.now();
    known = readKey(path) ?? known;
    return known;
  };
}

/** Returns null if there is no key yet. */
function readKey(path: string): Buffer | null {
  const key = readIfExists(path);
  return key?.length === KEY_BYTES ? key : null;
}
