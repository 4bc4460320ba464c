/** The HKDF for short inputs, checked against OpenSSL. */
import assert from 'node:assert/strict';
import { createHash, hkdfSync } from 'node:crypto';
import { test } from 'node:test';
import { shortHkdf } from '#node/storage/spool/short-hkdf.ts';

const seededBytes = (seed: string, count: number): Buffer =>
  createHash('shake256', { outputLength: count }).update(seed).digest();

test('matches OpenSSL for every length of salt, secret, info and result', () => {
  for (let n = 0; n < 400; n++) {
    const secret = seededBytes(`secret ${n}`, 1 + (n % 128));
    const salt = seededBytes(`salt ${n}`, n % 131);
    const info = 'i'.repeat(n % 96);
    const sizeBytes = 1 + (n % 101);
    const expected = Buffer.from(hkdfSync('sha256', secret, salt, info, sizeBytes));
    assert.deepEqual(shortHkdf(secret, salt, info, sizeBytes), expected, `case ${n}`);
  }
});

test('rejects input that is too long instead of truncating it', () => {
  assert.throws(() => shortHkdf(seededBytes('a', 129), seededBytes('b', 16), '', 32), RangeError);
  assert.throws(() => shortHkdf(seededBytes('a', 32), seededBytes('b', 16), 'i'.repeat(96), 44), RangeError);
});
