/** What users type and paste into address fields. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { splitAddressInput } from '#domain/formats/address/address-input.ts';

describe('typed addresses', () => {
  for (const [description, text, expected] of [
    ['into one entry if there is no separator', 'a@example.org', ['a@example.org']],
    ['at commas', 'a@example.org, b@example.org', ['a@example.org', 'b@example.org']],
    ['at semicolons', 'a@example.org;b@example.org ;\n', ['a@example.org', 'b@example.org']],
    ['at spaces', 'a@example.org b@example.org', ['a@example.org', 'b@example.org']],
    ['at line breaks', 'a@example.org\r\nb@example.org\r\n', ['a@example.org', 'b@example.org']],
    [
      'without their display names',
      'Jo Doe <a@example.org>, "Doe, Jim" <b@example.org>',
      ['a@example.org', 'b@example.org'],
    ],
    [
      'without names that contain an unquoted comma',
      'Doe, Jo <a@example.org>; Dr. Müller, Eva <b@example.org>',
      ['a@example.org', 'b@example.org'],
    ],
    [
      'if only some have a display name',
      'c@example.org, Jo Doe <a@example.org>',
      ['c@example.org', 'a@example.org'],
    ],
    ['without a name that repeats the address', 'a@example.org <a@example.org>', ['a@example.org']],
    [
      'around a quoted local part',
      '"jo doe"@example.org, a@example.org',
      ['"jo doe"@example.org', 'a@example.org'],
    ],
    [
      'without comments, mailto: and a final full stop',
      'a@example.org (Jo, at home), mailto:b@example.org.',
      ['a@example.org', 'b@example.org'],
    ],
    ['without invisible characters', '\u200ba@example.org\u00a0', ['a@example.org']],
    [
      'inside quotes around the whole list',
      '"a@example.org, b@example.org"',
      ['a@example.org', 'b@example.org'],
    ],
    ['without a name in typographic quotes', '„Doe, Jo“ <a@example.org>', ['a@example.org']],
    [
      'into domains and patterns',
      'example.org .example.com, *@example.net',
      ['example.org', '.example.com', '*@example.net'],
    ],
    ['into one entry for a bare host name', 'localhost', ['localhost']],
    ['into nothing if there are only separators', ' , ;', []],
  ] as const) {
    it(`are split ${description}`, () => assert.deepEqual(splitAddressInput(text), expected));
  }

  it('stay in one piece if they are ambiguous, so that no parser accepts them', () => {
    assert.deepEqual(splitAddressInput('Jo Doe'), ['Jo Doe']);
    assert.deepEqual(splitAddressInput('Jo a@example.org'), ['Jo a@example.org']);
    assert.deepEqual(splitAddressInput('boss@example.org <x@example.net>'), [
      'boss@example.org <x@example.net>',
    ]);
    assert.deepEqual(splitAddressInput('a@exam ple.org'), ['a@exam ple.org']);
    assert.deepEqual(splitAddressInput('a@example.org <'), ['a@example.org <']);
  });
});
