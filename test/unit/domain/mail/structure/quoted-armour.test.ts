/** Recovering OpenPGP armour that a mail client has quoted. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { extractQuotedArmour, findQuotedAuthor } from '#domain/mail/structure/quoted-armour.ts';

const BEGIN = '-----BEGIN PGP MESSAGE-----';
const END = '-----END PGP MESSAGE-----';

describe('armour in a forwarded text', () => {
  it('is recovered from any quoting and spacing', async () => {
    const data = fc.array(fc.base64String({ minLength: 4 }), { minLength: 1 });
    const prefix = fc.constantFrom('', '> ', '>> ', '> > ', '| ', '\t', '\u00a0');
    await fc.assert(
      fc.property(data, prefix, fc.constantFrom('\n', '\r\n', ' \r\n\r\n'), (lines, mark, eol) => {
        const quoted = [
          'Hello',
          BEGIN,
          'Charset: utf-8',
          'Comment: made with',
          'some program',
          '',
          ...lines,
          END,
          'Bye',
        ];
        const expected = [BEGIN, 'Charset: utf-8', '', ...lines, END, ''].join('\r\n');
        assert.deepEqual(extractQuotedArmour(quoted.map((line) => mark + line).join(eol)), [expected]);
      }),
      { seed: 9580 },
    );
  });

  it('is attributed to the address in a From line or a “wrote” line, in several languages', () => {
    const lines = [
      'From: Bob <bob@x.example>',
      '> Von: Bob [mailto:bob@x.example]',
      'Am 1.2.26 schrieb Bob <bob@x.example>:',
      'De\u00a0: bob@x.example',
    ];
    for (const line of lines)
      assert.equal(findQuotedAuthor(`Ask carol@x.example\n${line}\n`), 'bob@x.example', line);
    assert.equal(findQuotedAuthor('From: Bob\nTo: alice@x.example'), null);
  });
});
