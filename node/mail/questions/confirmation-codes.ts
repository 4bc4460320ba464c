/** Computes confirmation codes. Each is a MAC over an author and a question, so it answers no other, and nothing is stored. */

import { createHash } from 'node:crypto';
import { addressKey } from '#domain/formats/address/address.ts';
import { utf8Bytes } from '#domain/formats/mime/text.ts';
import { encodeConfirmationCode } from '#domain/mail/confirmation-code.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';

export type ConfirmationTarget =
  | { readonly topic: 'address'; readonly recipient: string }
  | { readonly topic: 'list'; readonly digest: string };

const DIGEST_BYTES = 16;

/** Identifies a set of visible recipients, in whatever order. */
export function digestList(addressKeys: Iterable<string>): string {
  const sorted = [...new Set(addressKeys)].sort();
  return createHash('sha256').update(JSON.stringify(sorted)).digest().toString('hex', 0, DIGEST_BYTES);
}

/** Uses the same key as the status MAC, with a different prefix. */
export async function createConfirmationCode(
  keys: Pick<KeysPort, 'mac'>,
  author: string,
  target: ConfirmationTarget,
): Promise<string> {
  const value = target.topic === 'address' ? addressKey(target.recipient) : target.digest;
  const data = utf8Bytes(`sealgate-confirm 1\n${JSON.stringify([addressKey(author), target.topic, value])}`);
  return encodeConfirmationCode(await keys.mac({ purpose: 'status-header', data }));
}
