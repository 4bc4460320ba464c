/** Tells the reader, in the text of the message, what a conversion could not carry over. */

import { withFiles } from '#domain/formats/mime/attach-files.ts';
import { utf8Bytes } from '#domain/formats/mime/text.ts';
import type { Language } from '#domain/kernel/language.ts';
import { textsWithNotice } from '#domain/mail/body-notice.ts';
import { conversionNotices } from '#domain/mail/conversions.ts';
import type { Version } from '#domain/mail/line.ts';
import { octetsWithReplaced } from '#domain/mail/text-parts.ts';
import { newBoundary } from '#node/formats/crypto/boundary.ts';
import { entityOf } from './layer.ts';

export function withConversionNotice(version: Version, language: Language): Version {
  const text = conversionNotices(version, language).join('\n');
  if (text === '') return version;
  const { octets, entity } = version;
  const texts = textsWithNotice(octets, entity, { text }, 'top');
  // A message without a text that can be changed gets the notice as a file.
  const file = { name: 'notice.txt', mediaType: 'text/plain', charset: 'utf-8', octets: utf8Bytes(text) };
  const made =
    texts.length === 0
      ? withFiles(octets, entity, [file], newBoundary)
      : octetsWithReplaced(octets, entity, texts);
  return { ...version, ...entityOf(made) };
}
