/**
 * Strips the user ids for other addresses from a key. A key's creator can claim any address, so trusting it for one
 * must not extend to the others.
 */
import { addressKey } from '#domain/formats/address/address.ts';
import { joinParts, splitKeyParts } from './key-parts.ts';
import { TAG } from './packets.ts';
import { parseUserIdAddress } from './user-id-address.ts';

/** `publicKey`: binary transferable public key. Null when it does not name the address. */
export function filterUserIds(publicKey: Uint8Array, address: string): Uint8Array | null {
  const matchesAddress = (body: Uint8Array): boolean => {
    const userIdAddress = parseUserIdAddress(Buffer.from(body).toString('utf8'));
    return userIdAddress !== null && addressKey(userIdAddress) === addressKey(address);
  };
  const parts = splitKeyParts(publicKey).filter(
    ({ tag, body }) => tag !== TAG.userId || matchesAddress(body),
  );
  return parts.some(({ tag }) => tag === TAG.userId) ? joinParts(parts) : null;
}
