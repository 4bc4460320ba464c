/** What users type and paste into address fields. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { splitAddressInput } from '#domain/formats/address/address-input.ts';

describe('typed addresses', () => {
  for (const [text, expected] of [
    ['a@example.org', ['a@example.org']],
    ['a@example.org, b@example.org', ['a@example.org', 'b@example.org']],
    ['a@example.org;b@example.org ;\n', ['a@example.org', 'b@example.org']],
    ['a@example.org b@example.org', ['a@example.org', 'b@example.org']],
    ['a@example.org\r\nb@example.org\r\n', ['a@example.org', 'b@example.org']],
    ['Jo Doe <a@example.org>, "Doe, Jim" <b@example.org>', ['a@example.org', 'b@example.org']],
    ['Doe, Jo <a@example.org>; Dr. Müller, Eva <b@example.org>', ['a@example.org', 'b@example.org']],
    ['c@example.org, Jo Doe <a@example.org>', ['c@example.org', 'a@example.org']],
    ['a@example.org <a@example.org>', ['a@example.org']],
    ['"jo doe"@example.org, a@example.org', ['"jo doe"@example.org', 'a@example.org']],
    ['a@example.org (Jo, at home), mailto:b@example.org.', ['a@example.org', 'b@example.org']],
    ['\u200ba@example.org\u00a0', ['a@example.org']],
    ['"a@example.org, b@example.org"', ['a@example.org', 'b@example.org']],
    ['„Doe, Jo“ <a@example.org>', ['a@example.org']],
    ['example.org .example.com, *@example.net', ['example.org', '.example.com', '*@example.net']],
    ['localhost', ['localhost']],
    [' , ;', []],
  ] as const) {
    it(JSON.stringify(text), () => assert.deepEqual(splitAddressInput(text), expected));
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
