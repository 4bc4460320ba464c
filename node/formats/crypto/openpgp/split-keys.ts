/** Cuts a sequence of packets into the keys that it consists of, private and public ones, each judged alone afterwards. */
import { OpenPgpError } from './openpgp-error.ts';
import { packetsOf, TAG } from './packets.ts';

export interface OneKey {
  readonly isSecret: boolean;
  /** A transferable key (RFC 9580 §10.1, §10.2). */
  readonly octets: Uint8Array;
}

/** `damage`: why what comes after the last key could not be read. */
export function splitKeys(binary: Uint8Array): { keys: OneKey[]; damage: string | null } {
  const starts: { at: number; isSecret: boolean }[] = [];
  let end = 0;
  let damage: string | null = null;
  try {
    for (const { tag, start, end: next } of packetsOf(binary)) {
      if (tag === TAG.publicKey || tag === TAG.secretKey) {
        starts.push({ at: start, isSecret: tag === TAG.secretKey });
      }
      end = next;
    }
  } catch (error) {
    if (!(error instanceof OpenPgpError)) throw error;
    damage = error.message;
  }
  const keys = starts.map(({ at, isSecret }, i) => ({
    isSecret,
    octets: binary.subarray(at, starts[i + 1]?.at ?? end),
  }));
  // The key that the damage is in would be read without its last packets: without a subkey, or a revocation.
  return { keys: damage === null ? keys : keys.slice(0, -1), damage };
}
