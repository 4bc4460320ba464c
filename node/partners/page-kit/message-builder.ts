/**
 * Builds a MIME message while it is being uploaded: a text part, then each file, without buffering whole files.
 *
 * Every field goes through a serialiser that rejects CR and LF. A file name is only ever used as a MIME parameter,
 * never as a path.
 */

import { encodeBase64 } from '#domain/formats/mime/base64.ts';
import {
  formatHeaderDate,
  namedAddressField,
  structuredField,
  textField,
  utf8Field,
} from '#domain/formats/mime/header.ts';
import { formatParameter } from '#domain/formats/mime/parameters.ts';
import { encodeQuotedPrintable } from '#domain/formats/mime/quoted-printable.ts';
import { asciiBytes, utf8Bytes } from '#domain/formats/mime/text.ts';
import { createNameDeduplicator } from '#domain/partners/pdf/attachment-name.ts';

const LINE_BYTES = 57; // One line of base64, so that chunks can be encoded separately and concatenated.
const NAME_CHARS_MAX = 200; // Longer than any real name; keeps the field short.
const REFERENCES_MAX = 30; // More than any mail client uses.
const MEDIA_TYPE = /^[a-z0-9][a-z0-9!#$&^_.+-]{0,63}\/[a-z0-9][a-z0-9!#$&^_.+-]{0,63}$/;

export interface HeaderFields {
  /** The external user. */
  readonly from: string;
  /** The display name of `from`, if known. */
  readonly fromName?: string;
  readonly to: readonly string[];
  readonly cc: readonly string[];
  readonly subject: string;
  /** The Message-ID of the original, with angle brackets, or empty. */
  readonly inReplyTo: string;
  /** The original's References field. */
  readonly references: string;
  /** The quoted or forwarded text, appended to the message; may be empty. */
  readonly quoted: string;
  readonly atMs: number;
}

export class MessageBuilder {
  readonly #boundary: string;
  readonly #uniqueName = createNameDeduplicator();
  #remainder: Uint8Array = new Uint8Array(0);

  constructor(boundary: string) {
    this.#boundary = boundary;
  }

  /** The header and the text part. The gateway adds the Message-ID, with which it detects duplicate submissions. */
  begin(headers: HeaderFields, message: string): Uint8Array {
    const { from, to, cc, subject, quoted, atMs } = headers;
    const fromName = [...toSingleLine(headers.fromName ?? '').toWellFormed()]
      .slice(0, NAME_CHARS_MAX)
      .join('');
    const [inReplyTo = ''] = extractMessageIds(headers.inReplyTo);
    // RFC 5322 §3.6.4: the original's references, then its own id.
    const references = [...extractMessageIds(headers.references).slice(-REFERENCES_MAX), inReplyTo]
      .join(' ')
      .trim();
    const text = `${message}${quoted}`.toWellFormed().replace(/\r\n|\r|\n/g, '\r\n');
    const addressList = (addresses: readonly string[]): string =>
      addresses.map((address) => `<${address}>`).join(', ');
    return Buffer.concat([
      fromName === '' ? utf8Field('From', `<${from}>`) : namedAddressField('From', fromName, from),
      utf8Field('To', addressList(to)),
      ...(cc.length === 0 ? [] : [utf8Field('Cc', addressList(cc))]),
      textField('Subject', toSingleLine(subject)),
      structuredField('Date', formatHeaderDate(atMs)),
      ...(inReplyTo === ''
        ? []
        : [structuredField('In-Reply-To', inReplyTo), structuredField('References', references)]),
      structuredField('MIME-Version', '1.0'),
      structuredField('Content-Type', `multipart/mixed; ${formatParameter('boundary', this.#boundary)}`),
      asciiBytes(`\r\n--${this.#boundary}\r\n`),
      structuredField('Content-Type', 'text/plain; charset=utf-8'),
      structuredField('Content-Transfer-Encoding', 'quoted-printable'),
      asciiBytes('\r\n'),
      ...encodeQuotedPrintable([utf8Bytes(text)]),
    ]);
  }

  beginFile(rawName: string, rawType: string): Uint8Array {
    const name = this.#uniqueName(sanitizeFileName(rawName));
    const lower = rawType.toLowerCase();
    const type =
      MEDIA_TYPE.test(lower) && !/^(multipart|message)\//.test(lower) ? lower : 'application/octet-stream';
    return Buffer.concat([
      asciiBytes(`\r\n--${this.#boundary}\r\n`),
      structuredField('Content-Type', type),
      structuredField('Content-Disposition', `attachment; ${formatParameter('filename', name)}`),
      structuredField('Content-Transfer-Encoding', 'base64'),
      asciiBytes('\r\n'),
    ]);
  }

  encodeChunk(bytes: Uint8Array): Uint8Array {
    const buffered = this.#remainder.length === 0 ? bytes : Buffer.concat([this.#remainder, bytes]);
    const wholeLineBytes = buffered.length - (buffered.length % LINE_BYTES);
    this.#remainder = Buffer.from(buffered.subarray(wholeLineBytes));
    return Buffer.concat([...encodeBase64([buffered.subarray(0, wholeLineBytes)])]);
  }

  endFile(): Uint8Array {
    const last = Buffer.concat([...encodeBase64([this.#remainder])]);
    this.#remainder = new Uint8Array(0);
    return last;
  }

  end(): Uint8Array {
    return asciiBytes(`\r\n--${this.#boundary}--\r\n`);
  }
}

/** Finds each `<id>` that consists of printable ASCII without spaces or angle brackets. */
const extractMessageIds = (text: string): string[] => text.match(/<[\x21-\x3b\x3d\x3f-\x7e]{1,300}>/g) ?? [];

function toSingleLine(text: string): string {
  return text.replace(/[\p{Cc}\u2028\u2029]+/gu, ' ').trim();
}

/** The base name of the browser's file name, without control characters or bidirectional marks. */
function sanitizeFileName(rawName: string): string {
  const last = rawName.toWellFormed().split(/[/\\]/).at(-1) ?? '';
  const plain = last.replace(/[\p{Cc}\p{Cf}\u2028\u2029]/gu, '').trim();
  const truncated = [...plain].slice(0, NAME_CHARS_MAX).join('');
  return truncated === '' || /^\.+$/.test(truncated) ? 'file' : truncated;
}
