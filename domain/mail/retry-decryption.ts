/**
 * Recognises a message that was delivered encrypted and that its recipient has sent back to their own address, resent or as
 * an attachment, so that the gateway can try again with the current keys and rules.
 *
 * The status field only shows the intent, so its MAC is not checked: the result goes to the owner of the keys.
 */
import { addressKey } from '#domain/formats/address/address.ts';
import { firstValue } from '#domain/formats/mime/header.ts';
import { walkEntities } from '#domain/formats/mime/tree.ts';
import type { ParsedMail } from './stages.ts';

export function isDecryptionRetryRequest({ header, entity }: ParsedMail, recipient: string): boolean {
  const { sender } = header.envelope;
  if (sender === null || addressKey(sender) !== addressKey(recipient)) return false;
  return [...walkEntities(entity)].some((part) =>
    /\bencryption=not-opened\b/.test(firstValue(part.header, 'x-sealgate-status') ?? ''),
  );
}
