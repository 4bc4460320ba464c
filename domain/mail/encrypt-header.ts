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

/** With the field's name, this fits into one line of 998 bytes (RFC 5322 §2.1.1), because not every client folds. */
const VALUE_CHARS_MAX = 950;

/** Other addresses would need quoting or encoding. */
const LISTABLE_ADDRESS = /^[\w.!#$%&'*+/=^`{|}~-]+@[a-z\d.-]+$/i;

/**
 * The value that holds the gateway to a preview. `exceptions` are the To and Cc addresses that were shown without a lock.
 * Those that cannot be listed are left out, so their messages are encrypted too.
 */
export function formatPreviewedValue(exceptions: readonly string[]): string {
  let value = 'previewed';
  let separator = '; except=';
  for (const address of new Set(exceptions.map(addressKey))) {
    const extended = `${value}${separator}${address}`;
    if (!LISTABLE_ADDRESS.test(address) || extended.length > VALUE_CHARS_MAX) continue;
    value = extended;
    separator = ', ';
  }
  return value;
}

/** Undefined if the message makes no demand. Of several fields, each can only add to the demand. */
export function parseEncryptionDemand(
  header: Header,
): Omit<EncryptionDemand, 'visibleRecipients'> | undefined {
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
