/** Canonical JSON: each value has exactly one encoding, and round-trips. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import {
  canonicalJson,
  fromBase64Url,
  parseCanonicalJson,
  toBase64Url,
} from '#domain/kernel/canonical-json.ts';

const encode = (value: unknown): string => Buffer.from(canonicalJson(value)).toString('utf8');

describe('canonical JSON (RFC 8785)', () => {
  it('sorts keys by code units and has no white space', () => {
    assert.equal(
      encode({ b: [1, null, true], a: 'x', B: {}, '€': 0 }),
      '{"B":{},"a":"x","b":[1,null,true],"€":0}',
    );
  });
  it('omits undefined properties', () => {
    assert.equal(encode({ a: undefined, b: 1 }), '{"b":1}');
  });
  it('rejects values that JSON cannot represent exactly', () => {
    for (const value of [Number.NaN, Infinity, 1n, new Uint8Array(1), '\ud800', new Date(0), [undefined]]) {
      assert.throws(() => canonicalJson(value), TypeError);
    }
  });
  it('does not depend on property order, and round-trips', async () => {
    const json = fc.dictionary(fc.string({ unit: 'grapheme' }), fc.jsonValue({ stringUnit: 'binary' }));
    const property = fc.property(json, (value) => {
      fc.pre(JSON.stringify(value).isWellFormed() && !/\\ud[89a-f]/i.test(JSON.stringify(value)));
      const reversed = Object.fromEntries(Object.entries(value).reverse());
      assert.equal(encode(value), encode(reversed));
      assert.deepEqual(parseCanonicalJson(canonicalJson(value)), JSON.parse(JSON.stringify(value)));
    });
    await fc.assert(property, { seed: 1, numRuns: 200 });
  });
  it('encodes bytes as base64url', () => {
    const bytes = Uint8Array.from({ length: 256 }, (_, i) => i);
    assert.deepEqual(fromBase64Url(toBase64Url(bytes)), bytes);
    assert.match(toBase64Url(bytes), /^[\w-]+$/);
  });
});
