/**
 * The header field with which a mail client demands encryption (docs/reference/subject-commands.md). Pure.
 *
 * An unknown or damaged value demands encryption for every recipient.
 */

import { addressKey } from '#domain/formats/address/address.ts';
import { decodeEncodedWords } from '#domain/formats/mime/encoded-word.ts';
import { fieldsNamed, type Header } from '#domain/formats/mime/header.ts';
import type { EncryptionDemand } from '#domain/policy/facts.ts';

export const ENCRYPT_HEADER = 'X-Sealgate-Encrypt';

/** The value that the Encrypt button sets. */
export const ENCRYPT_BUTTON_VALUE = 'yes';

const PREVIEWED = /^previewed(?:\s*;\s*except\s*=(.*))?$/is;

/** With the rest of the field, this fits into one line of 998 bytes (RFC 5322 §2.1.1), because not every client folds. */
const LIST_CHARS_MAX = 930;
const SEPARATOR = ', ';

/** Other addresses would need quoting or encoding. */
const LISTABLE_ADDRESS = /^[\w.!#$%&'*+/=^`{|}~-]+@[a-z\d.-]+$/i;

/** The addresses that fit into the field, as address keys. The message is encrypted for the others. */
export function selectListableExceptions(addresses: readonly string[]): string[] {
  const listed: string[] = [];
  let listChars = 0;
  for (const address of new Set(addresses.map(addressKey))) {
    const entryChars = address.length + SEPARATOR.length;
    if (!LISTABLE_ADDRESS.test(address) || listChars + entryChars > LIST_CHARS_MAX) continue;
    listed.push(address);
    listChars += entryChars;
  }
  return listed;
}

/**
 * The value that demands the encryption that the sender saw in a preview. `exceptions` are the To and Cc addresses that were
 * shown as unencrypted.
 */
export function formatPreviewedValue(exceptions: readonly string[]): string {
  const listed = selectListableExceptions(exceptions);
  return listed.length === 0 ? 'previewed' : `previewed; except=${listed.join(SEPARATOR)}`;
}

/** Undefined if the message makes no demand. Of several fields, each can only add to the demand. */
export function parseEncryptionDemand(header: Header): Omit<EncryptionDemand, 'addedByServer'> | undefined {
  const values = fieldsNamed(header, ENCRYPT_HEADER.toLowerCase())
    .map(({ value }) => decodeEncodedWords(value).trim())
    .filter((value) => value.toLowerCase() !== 'no');
  let exceptions: Set<string> | undefined;
  for (const value of values) {
    const match = PREVIEWED.exec(value);
    if (!match) return { isCommand: true, exceptions: new Set() };
    const addresses = (match[1] ?? '').split(/[\s,]+/).filter((address) => LISTABLE_ADDRESS.test(address));
    const listed = new Set(addresses.map(addressKey));
    exceptions = exceptions?.intersection(listed) ?? listed;
  }
  return exceptions && { isCommand: false, exceptions };
}
