/** Decodes the header fields that are searched, and reports those whose charset may have been misread. */
import { isUtf8 } from 'node:buffer';
import { getFileName } from '#domain/formats/mime/attachment.ts';
import { decodeCharset, isDecodable } from '#domain/formats/mime/charset.ts';
import { decodeEncodedWords, decodeLeniently } from '#domain/formats/mime/encoded-word.ts';
import { firstValue } from '#domain/formats/mime/header.ts';
import { percentDecode } from '#domain/formats/mime/parameters.ts';
import { asBuffer } from '#domain/formats/mime/text.ts';
import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import { decodePlainText, isMisdecoded, isPlausibleCharset } from '#node/formats/documents/plain-text.ts';
import { ATTACHMENTS, type PartContext, type Places } from './part-context.ts';

export async function readFields(
  { header }: MimeEntity,
  keys: RegExp,
  places: Places,
  context: PartContext,
): Promise<void> {
  for (const { raw, value } of header.fields.filter(({ key }) => keys.test(key))) {
    if (isMisdecoded(raw, value)) context.reader.reportUnknownCharset(places);
    await context.reader.text(decodeField(value, places, context), places);
  }
}

const decodeField = (value: string, places: Places, { reader }: PartContext): string =>
  decodeEncodedWords(
    value,
    (charset, bytes) => {
      if (!isDecodable(charset, bytes)) reader.reportUnknownCharset(places);
      return isUtf8(bytes) ? asBuffer(bytes).toString() : decodeLeniently(charset, bytes);
    },
    (charset, bytes) => {
      const text = isPlausibleCharset(charset, bytes)
        ? decodeCharset(charset, bytes)
        : decodePlainText(bytes);
      if (text !== null && isMisdecoded(bytes, text)) reader.reportUnknownCharset(places);
      return text;
    },
  );

/** `getFileName` leaves an encoded word in an unknown charset as it is, and guesses at an RFC 2231 value in one. */
export function decodeFileName(entity: MimeEntity, context: PartContext): string {
  for (const key of ['content-disposition', 'content-type']) {
    const field = firstValue(entity.header, key) ?? '';
    const charset = /name\*(?:0\*)?\s*=\s*"?([^';]{1,40})'/i.exec(field)?.[1];
    if (charset && !isDecodable(charset, percentDecode(field)))
      context.reader.reportUnknownCharset(ATTACHMENTS);
  }
  return decodeField(getFileName(entity), ATTACHMENTS, context);
}
