/**
 * Random octets for the keys, salts and names of mails, which need six times a few of them.
 *
 * OpenSSL is asked for many at once: a question costs as much as sealing a small mail. What was given is erased here.
 */
import { randomFillSync } from 'node:crypto';

const ASKED_BYTES = 4096;

const asked = Buffer.alloc(ASKED_BYTES);
let given = ASKED_BYTES;

/** `count`: at most some hundred. */
export function randomOctets(count: number): Buffer {
  if (given + count > ASKED_BYTES) {
    randomFillSync(asked);
    given = 0;
  }
  const octets = Buffer.alloc(count); // Of its own: a secret must not lie in the pieces that other Buffers are made of.
  asked.copy(octets, 0, given, given + count);
  asked.fill(0, given, given + count);
  given += count;
  return octets;
}
