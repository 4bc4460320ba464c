/** Turns a message that a program saved to a file back into the form that it had in transit. */

import { lineEndsToCrlf } from '#domain/formats/mime/line-ends.ts';
import { type Octets, toOctets } from '#domain/formats/mime/octets.ts';
import { asBuffer, concatChunks, latin1Text } from '#domain/formats/mime/text.ts';

/** A byte order mark, empty lines, and the separator line of an mbox file. */
const BEFORE_HEADER = /^(?:\xef\xbb\xbf)?[\r\n]*(?:>?From [^:\r\n][^\r\n]*\r?\n)?/;
const BEFORE_HEADER_BYTES_MAX = 1000;
const INSPECTED_HEADER_BYTES_MAX = 256 * 1024;

export function normaliseSavedMessage(file: Uint8Array): Octets {
  const [skipped = ''] = BEFORE_HEADER.exec(latin1Text(file.subarray(0, BEFORE_HEADER_BYTES_MAX))) ?? [];
  const message = asBuffer(file).subarray(skipped.length);
  // A message that has CRLF throughout its header may have a binary body, which must not be converted.
  const header = message.subarray(0, Math.max(0, message.indexOf('\r\n\r\n')));
  const isCanonical =
    header.length > 0 && !/(?<!\r)\n/.test(latin1Text(header.subarray(0, INSPECTED_HEADER_BYTES_MAX)));
  return toOctets(isCanonical ? message : concatChunks(lineEndsToCrlf([message])));
}
