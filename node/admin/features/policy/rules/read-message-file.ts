/**
 * A message file that an operator gives (.eml): its octets as a mail program would send them, and the envelope that its header
 * tells where the operator says nothing.
 */

import { lineEndsToCrlf } from '#domain/formats/mime/findings.ts';
import { firstValue, type Header, parseHeader } from '#domain/formats/mime/header.ts';
import { type Octets, octetsOf } from '#domain/formats/mime/octets.ts';
import { addressesIn } from '#domain/mail/author-claim.ts';
import { HeaderEnd, readHeader } from '#node/mail/receive/trace-fields.ts';

interface ReadFile {
  readonly octets: Octets;
  /** Null: a report, without a sender. */
  readonly sender: string | null;
  readonly recipients: readonly string[];
}

/** What Outlook's own files begin with (MS-CFB §2.2). */
const OUTLOOK = Buffer.from('d0cf11e0a1b11ae1', 'hex');

const UTF8_MARK = Buffer.from('efbbbf', 'hex');

/** A text is what is wrong with it, for the operator. */
export function readMessageFile(given: Uint8Array): ReadFile | string {
  // An editor may have put the mark of UTF-8 in front.
  const file = UTF8_MARK.equals(given.subarray(0, UTF8_MARK.length))
    ? given.subarray(UTF8_MARK.length)
    : given;
  if (file.length === 0) return 'The file is empty.';
  if (OUTLOOK.equals(file.subarray(0, OUTLOOK.length)))
    return 'This is a file of Outlook (.msg). Save the mail as .eml.';
  const bytes = Buffer.concat([...lineEndsToCrlf([file])]);
  const end = new HeaderEnd().find(bytes);
  const head = end === -1 ? bytes : bytes.subarray(0, end);
  if (readHeader(head).startsWith === 'text')
    return 'This is no message file (.eml): it does not begin with the header of a mail.';
  const header = parseHeader(head, 0);
  if (header === null) return 'The header of this mail is too long: the gateway does not take it.';
  const recipients = [...new Set(addressesIn(header, ['to', 'cc', 'bcc']))];
  return { octets: octetsOf(bytes), sender: senderIn(header), recipients };
}

/** The envelope's sender, where a mail server has written it down (RFC 5321 §4.4), else who wrote the mail. */
function senderIn(header: Header): string | null {
  if (firstValue(header, 'return-path')?.trim() === '<>') return null;
  return addressesIn(header, ['return-path'])[0] ?? addressesIn(header, ['from'])[0] ?? null;
}
