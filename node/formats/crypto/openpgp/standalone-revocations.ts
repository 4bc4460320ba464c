/**
 * Key revocation signatures that come without their key: GnuPG's revocation certificates, and what Hockeypuck serves for a revoked
 * key (RFC 9580 §10.1.2). Nothing is verified here.
 */
import { isArmoured, readArmour } from './armour.ts';
import { OpenPgpError } from './openpgp-error.ts';
import { scanPackets, TAG } from './packets.ts';
import { readIssuerKeyIds } from './subpackets.ts';

const KEY_REVOCATION = 0x20; // RFC 9580 §5.2.1.11

export interface StandaloneRevocation {
  /** The signature packet with its header. */
  readonly packet: Uint8Array;
  /** The key ID that it names as its issuer; hex, lower case. */
  readonly keyId: string;
}

/** `file`: binary or armoured. Stops at the first malformed packet. */
export function findStandaloneRevocations(file: Uint8Array): StandaloneRevocation[] {
  const found: StandaloneRevocation[] = [];
  try {
    for (const binary of isArmoured(file) ? readArmour(file).map((block) => block.binary) : [file]) {
      let followsKey = false;
      for (const { tag, start, bodyStart, end } of scanPackets(binary)) {
        if (tag !== TAG.signature) followsKey = tag === TAG.publicKey || tag === TAG.secretKey;
        else if (!followsKey && binary[bodyStart + 1] === KEY_REVOCATION) {
          const [keyId] = readIssuerKeyIds(binary.subarray(bodyStart, end));
          if (keyId) found.push({ packet: binary.subarray(start, end), keyId });
        }
      }
    }
  } catch (error) {
    if (!(error instanceof OpenPgpError)) throw error;
  }
  return found;
}
