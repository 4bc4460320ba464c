/** Splits a packet sequence into its public and private keys, so that each can be validated separately. */
import { OpenPgpError } from './openpgp-error.ts';
import { scanPackets, TAG } from './packets.ts';

export interface TransferableKey {
  readonly isSecret: boolean;
  /** A transferable key (RFC 9580 §10.1, §10.2). */
  readonly octets: Uint8Array;
}

/** `parseError` explains why the data after the last key is unreadable. */
export function splitKeys(binary: Uint8Array): { keys: TransferableKey[]; parseError: string | null } {
  const starts: { at: number; isSecret: boolean }[] = [];
  let end = 0;
  let parseError: string | null = null;
  try {
    for (const { tag, start, end: next } of scanPackets(binary)) {
      if (tag === TAG.publicKey || tag === TAG.secretKey) {
        starts.push({ at: start, isSecret: tag === TAG.secretKey });
      }
      end = next;
    }
  } catch (error) {
    if (!(error instanceof OpenPgpError)) throw error;
    parseError = error.message;
  }
  const keys = starts.map(({ at, isSecret }, i) => ({
    isSecret,
    octets: binary.subarray(at, starts[i + 1]?.at ?? end),
  }));
  // Drop the damaged key, which could be missing a subkey or a revocation.
  return { keys: parseError === null ? keys : keys.slice(0, -1), parseError };
}
