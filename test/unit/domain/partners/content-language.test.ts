/** The language that a message declares. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { parseHeader } from '#domain/formats/mime/header.ts';
import { contentLanguage } from '#domain/partners/notices/content-language.ts';

it('returns the first language in Content-Language that the gateway has texts for', () => {
  const cases = [
    ['Content-Language: de-CH', 'de'],
    ['content-language: (Italian) it,\r\n FR (French)', 'fr'],
    ['Content-Language: den, nld', undefined],
    ['Content-Language:', undefined],
    ['Accept-Language: nl', undefined],
  ];
  for (const [field, language] of cases)
    assert.equal(contentLanguage(parseHeader(Buffer.from(`${field}\r\n`), 0)!), language, field);
});
