/** A single address or domain in a field of the admin UI, as users type and paste it. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parseAddressInput, parseDomainInput } from '#node/admin/features/users/users/parse-address.ts';

describe('a field for one address', () => {
  it('accepts it with spaces, with a name or as a link', () => {
    for (const text of [
      'jo@Example.org',
      ' jo@example.org ',
      'Doe, Jo <jo@example.org>',
      'mailto:jo@example.org',
    ])
      assert.equal(parseAddressInput(text), 'jo@example.org', text);
  });
  it('rejects a second address, and a name alone', () => {
    for (const text of ['jo@example.org, ann@example.org', 'Jo Doe', '', 'jo@'])
      assert.throws(() => parseAddressInput(text), /is not an email address/, text);
  });
});

describe('a field for a mail domain', () => {
  it('accepts a domain in any spelling, and rejects an address, a wildcard or a list', () => {
    for (const text of ['@Example.org', ' example.org.', 'EXAMPLE.ORG'])
      assert.equal(parseDomainInput(text), 'example.org');
    for (const text of ['jo@example.org', '*.example.org', 'a.example, b.example', ''])
      assert.throws(() => parseDomainInput(text), /is not a domain name/, text);
  });
});
