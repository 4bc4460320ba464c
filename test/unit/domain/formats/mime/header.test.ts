/** Header fields: parsed with their offsets, and written without allowing injection. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { decodeEncodedWords, encodeWords } from '#domain/formats/mime/encoded-word.ts';
import {
  fieldsNamed,
  firstValue,
  parseHeader,
  structuredField,
  textField,
} from '#domain/formats/mime/header.ts';
import { fixture, parseEntity } from '#test/support/domain/formats/mime/fixture.ts';

describe('a header', () => {
  const header = parseEntity(fixture('header-in-pieces.eml')).header;
  it('is parsed into unfolded fields with offsets, and lists malformed lines', () => {
    assert.deepEqual(
      header.fields.map((f) => [f.name, f.value]),
      [
        ['Subject', 'spaced colon'],
        ['SUBJECT', 'folded \tover lines'],
        ['X-Empty', ''],
        ['X-Raw', 'Grüße'],
        ['Content-Type', 'TEXT/Plain (comment); CHARSET="utf-8" (c); format=flowed'],
        ['Content-Type', 'text/html'],
      ],
    );
    const bytes = fixture('header-in-pieces.eml');
    assert.deepEqual(
      header.malformed.map((m) => bytes.toString('latin1', m.start, m.end)),
      ['This line is no field\r\n continuation of it\r\n', ': empty name\r\n'],
    );
    for (const field of header.fields) {
      assert.deepEqual(bytes.subarray(field.start, field.end), Buffer.from(field.raw));
    }
    assert.equal(fieldsNamed(header, 'subject').length, 2);
    assert.equal(firstValue(header, 'subject'), 'spaced colon');
    assert.equal(firstValue(header, 'x-none'), null);
  });
  it('falls back to a legacy charset if it is not UTF-8; a single invalid byte stays visible', () => {
    const value = (bytes: Buffer): string | null => firstValue(parseHeader(bytes, 0)!, 'a');
    assert.equal(value(Buffer.from('A: gr\xfc\x80\r\n', 'latin1')), 'grü€');
    assert.equal(value(Buffer.concat([Buffer.from('A: grü'), Buffer.from([0xc3])])), 'grü\ufffd');
  });
});

describe('a new field', () => {
  it('is folded at 78 characters and round-trips', () => {
    const value = 'word '.repeat(60).trim();
    const bytes = textField('Subject', value);
    for (const line of Buffer.from(bytes).toString().split('\r\n')) assert.ok(line.length <= 78);
    assert.equal(firstValue(parseHeader(bytes, 0)!, 'subject'), value);
  });
  it('encodes non-ASCII text (RFC 2047)', () => {
    assert.equal(
      Buffer.from(textField('Subject', 'Grüße')).toString(),
      'Subject: =?UTF-8?B?R3LDvMOfZQ==?=\r\n',
    );
  });
  it('rejects line breaks and control characters in every form', () => {
    for (const value of ['a\r\nBcc: x', 'a\nb', 'a\rb', '\r\n', 'a\u2028b', 'a\u0085b']) {
      assert.throws(() => textField('Subject', value), { code: 'line-break' });
      assert.throws(() => structuredField('To', value), { code: 'line-break' });
    }
    for (const value of ['a\u0000b', 'a\u001bb', 'a\u007f']) {
      assert.throws(() => textField('Subject', value), { code: 'control-character' });
    }
  });

  it('rejects an invalid name', () => {
    for (const name of ['', 'A:', 'A B', 'A\r\nB', 'Ä']) {
      assert.throws(() => textField(name, 'x'), { code: 'field-name' });
    }
  });

  it('rejects a structured value that is not ASCII or cannot be folded', () => {
    assert.throws(() => structuredField('To', 'ü@x'), { code: 'not-ascii' });
    assert.throws(() => structuredField('To', 'x'.repeat(1_000)), { code: 'line-too-long' });
  });
  it('round-trips any text', async () => {
    const text = fc.string({
      unit: fc.constantFrom(...'ab =?_"\t\u00e4\u20ac\u{1f600}', '=?utf-8?q?x?=', 'x'.repeat(90)),
    });
    await fc.assert(
      fc.property(text, (value) => {
        const bytes = textField('Subject', value);
        const header = parseHeader(bytes, 0)!;
        assert.equal(header.fields.length, 1);
        assert.equal(decodeEncodedWords(header.fields[0]!.value), value);
        for (const line of Buffer.from(bytes).toString('latin1').split('\r\n')) {
          assert.ok(line.length <= 998);
          assert.match(line, /^[\x20-\x7e]*$/);
        }
      }),
      { seed: 31, numRuns: 3_000 },
    );
  });
  it('is either rejected or exactly one field, for any text', async () => {
    const anyText = fc.string({ unit: 'binary', maxLength: 60 });
    await fc.assert(
      fc.property(
        fc.oneof(fc.constant('Subject'), anyText),
        fc.oneof(fc.string({ maxLength: 60 }), anyText),
        (name, value) => {
          for (const write of [textField, structuredField]) {
            try {
              const header = parseHeader(write(name, value), 0)!;
              assert.equal(header.fields.length, 1);
              assert.equal(header.malformed.length, 0);
            } catch (error) {
              assert.ok(error instanceof Error && error.name === 'HeaderFieldRefused', String(error));
            }
          }
        },
      ),
      { seed: 32, numRuns: 3_000 },
    );
  });
});

describe('encoded words', () => {
  it('are decoded tolerantly, for display', () => {
    const cases: [word: string, text: string][] = [
      ['=?utf-8?q?Gr=C3=BC=C3=9Fe?=', 'Grüße'],
      ['=?ISO-8859-1?Q?Gr=FC=DFe_an_alle?= und mehr', 'Grüße an alle und mehr'],
      ['=?utf-8?b?R3LD?= =?utf-8?b?vMOfZQ==?=', 'Grüße'], // A character split across two words.
      ['=?utf-8?q?a?=  =?utf-8?q?b?=', 'ab'],
      ['=?utf-8?q?a?= x =?utf-8?q?b?=', 'a x b'],
      ['=?utf-8*de?q?a?=', 'a'],
      ['=?x-unknown?q?a?=', '=?x-unknown?q?a?='],
      ['=?utf-8?q?with space?=', 'with space'],
      ['=?utf-8?x?a?=', '=?utf-8?x?a?='],
      ['=?utf-8?q?=7Bsecure=7D_Ready?_Sure??=', '{secure} Ready? Sure?'],
      ['=?utf-8?q?cut =?utf-8?q?b?=', '=?utf-8?q?cut b'],
      ['=?utf-8?q?a=zz?=', 'a=zz'],
      ['=?windows-1252?q?=80?=', '€'],
      ['=?iso-2022-jp?B?GyRCJCIbKEI=?=', 'あ'],
      ['=?iso-2022-jp?B?GyRCJCIbKEI=?= =?ISO-2022-JP?B?GyRCJCIbKEI=?=', 'ああ'],
    ];
    for (const [word, text] of cases) assert.equal(decodeEncodedWords(word), text, word);
  });
  it('hold whole characters and at most 75 characters each', async () => {
    await fc.assert(
      fc.property(fc.string({ unit: 'grapheme', minLength: 1, maxLength: 200 }), (text) => {
        const encoded = encodeWords(text);
        for (const word of encoded.split(' '))
          assert.ok(word.length <= 75 && decodeEncodedWords(word) !== '');
        assert.equal(decodeEncodedWords(encoded), text.toWellFormed());
      }),
      { seed: 2047, numRuns: 1_000 },
    );
  });
  it('are decoded in linear time', () => {
    const started = process.cpuUsage(); // CPU time, so that a busy machine does not matter.
    for (const hostile of ['=?', '=?a', '=?a?q', '=?a?q?', '=?a?q?b?= ', '=?utf-8?q?=']) {
      decodeEncodedWords(hostile.repeat(40_000));
    }
    decodeEncodedWords(`=?${'a'.repeat(250_000)}`);
    assert.ok(process.cpuUsage(started).user < 5_000_000);
  });
});
