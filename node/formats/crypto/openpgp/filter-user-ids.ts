/**
 * A key as the key of one address: without the user ids that name others. Whoever makes a key can write any address into it;
 * who believes him for one must not believe him for the rest.
 */
import { addressKey } from '#domain/formats/address/address.ts';
import { joinParts, keyParts } from './key-parts.ts';
import { TAG } from './packets.ts';
import { addressOfUserId } from './user-id-address.ts';

/** `publicKey`: binary transferable public key. Null when it does not name the address. */
export function keyOfAddress(publicKey: Uint8Array, address: string): Uint8Array | null {
  const isIt = (body: Uint8Array): boolean => {
    const named = addressOfUserId(Buffer.from(body).toString('utf8'));
    return named !== null && addressKey(named) === addressKey(address);
  };
  const parts = keyParts(publicKey).filter(({ tag, body }) => tag !== TAG.userId || isIt(body));
  return parts.some(({ tag }) => tag === TAG.userId) ? joinParts(parts) : null;
}
