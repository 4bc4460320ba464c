/** Content-Type and Content-Disposition with RFC 2231. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { formatParameter, parseParameterised } from '#domain/formats/mime/parameters.ts';

const parse = (text: string) => {
  const { value, parameters, malformed } = parseParameterised(text);
  return { value, parameters: Object.fromEntries(parameters), malformed };
};

type Expected = [value: string, parameters: object, malformed: boolean];

describe('a field with parameters', () => {
  it('is parsed according to RFC 2045 and RFC 2231', () => {
    const cases: [text: string, expected: Expected][] = [
      ['Text/Plain', ['text/plain', {}, false]],
      [
        'text/plain; Charset=UTF-8; format=flowed',
        ['text/plain', { charset: 'UTF-8', format: 'flowed' }, false],
      ],
      ['text/plain (c;x); charset="a;b\\"c" (d)', ['text/plain', { charset: 'a;b"c' }, false]],
      ['multipart/mixed; boundary="(x)=y"', ['multipart/mixed', { boundary: '(x)=y' }, false]],
      ['multipart/mixed; boundary=a=b;', ['multipart/mixed', { boundary: 'a=b' }, false]],
      ["a/b; n*=utf-8'de'%C3%BC%20x", ['a/b', { n: 'ü x' }, false]],
      ["a/b; n*0*=iso-8859-1''%FC; n*1=%20; n*2*=%DF", ['a/b', { n: 'ü%20ß' }, false]],
      ['a/b; n*1=b; n*0=a; n=plain', ['a/b', { n: 'ab' }, false]],
      ['a/b; boundary*0="ab"; boundary*1="cd"', ['a/b', { boundary: 'abcd' }, false]],
    ];
    for (const [text, [value, parameters, malformed]] of cases)
      assert.deepEqual(parse(text), { value, parameters, malformed }, text);
  });
  it('accepts malformed input, and flags it if a parameter is incomplete or repeated', () => {
    const cases: [text: string, expected: Expected][] = [
      ['', ['', {}, false]],
      ['a/b; x', ['a/b', {}, true]],
      ['a/b; n=1; n=2', ['a/b', { n: '1' }, true]],
      ['a/b; n="open', ['a/b', { n: 'open' }, true]],
      ['a/b; n=un quoted name.pdf', ['a/b', { n: 'un quoted name.pdf' }, false]],
      ['a/b; n*1=only', ['a/b', {}, true]],
      ["a/b; n*=nonsense''%FC", ['a/b', { n: 'ü' }, false]],
      ["a/b; n*=utf-8''%zz%4", ['a/b', { n: '%zz%4' }, false]],
    ];
    for (const [text, [value, parameters, malformed]] of cases)
      assert.deepEqual(parse(text), { value, parameters, malformed }, text);
    assert.equal(parseParameterised(`a/b${'; x=y'.repeat(500)}`).malformed, true);
  });
  it('round-trips', async () => {
    const unit = fc.constantFrom(...'aZ0 ;="\\\'%*()-.\u00fc\u20ac\u{1f600}');
    await fc.assert(
      fc.property(fc.string({ unit, minLength: 1, maxLength: 80 }), (value) => {
        fc.pre(value.trim() === value);
        const text = `attachment; ${formatParameter('filename', value)}`;
        assert.match(text, /^[\x20-\x7e]*$/);
        assert.deepEqual(parse(text), {
          value: 'attachment',
          parameters: { filename: value },
          malformed: false,
        });
      }),
      { seed: 2231, numRuns: 3_000 },
    );
  });
  it('is parsed in linear time and never throws', async () => {
    const started = process.cpuUsage(); // CPU time, so that a busy machine does not matter.
    for (const hostile of ['(', '"', ';', '=', '\\', "n*0*='", ' =(', '; a=b', '=x(']) {
      parseParameterised(hostile.repeat(60_000));
    }
    assert.ok(process.cpuUsage(started).user < 5_000_000);
    await fc.assert(
      fc.property(fc.string({ unit: 'binary' }), (text) => void parseParameterised(text)),
      { seed: 1 },
    );
  });
});
