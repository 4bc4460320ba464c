/** The body hash equals mailauth's and a literal reading of RFC 6376 §3.4.4, for any content and any chunk boundaries. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { createRequire } from 'node:module';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { RelaxedBodyHash } from '#node/mail/dkim/body-hash.ts';

const { dkimBody } = createRequire(import.meta.url)('mailauth/lib/dkim/body/index.js');

function hashByMailauth(body: string): string {
  const hash = dkimBody('relaxed', 'sha256');
  hash.update(Buffer.from(body, 'latin1'));
  return hash.digest('base64');
}

function hashByRfc(body: string): string {
  const lines = body.split(/\r?\n/).map((line) => line.replace(/[ \t]+/g, ' ').replace(/ $/, ''));
  while (lines.at(-1) === '') lines.pop();
  return createHash('sha256')
    .update(lines.map((line) => `${line}\r\n`).join(''), 'latin1')
    .digest('base64');
}

/** Cuts chunks of these sizes in rotation, and overwrites each after use. */
function hashInChunks(body: string, sizes: readonly number[]): string {
  const hash = new RelaxedBodyHash();
  for (let start = 0, i = 0; start < body.length; i += 1) {
    const chunk = Buffer.from(body.slice(start, start + sizes[i % sizes.length]!), 'latin1');
    hash.update(chunk);
    hash.update(new Uint8Array());
    start += chunk.length;
    chunk.fill('?');
  }
  return hash.digest();
}

function* allTexts(alphabet: string, lengthMax: number): Generator<string> {
  yield '';
  if (lengthMax === 0) return;
  for (const rest of allTexts(alphabet, lengthMax - 1)) for (const first of alphabet) yield first + rest;
}

const BASE64_LINE = `${'Zm9v'.repeat(19)}\r\n`;

describe('the relaxed body hash', () => {
  it('matches the example in RFC 6376 §3.4.5', () => {
    const expected = createHash('sha256').update(' C\r\nD E\r\n').digest('base64');
    assert.equal(hashInChunks(' C \r\nD \t E\r\n\r\n\r\n', [100]), expected);
  });

  it('is right for every short body, whole and in pieces', () => {
    for (const body of allTexts('a \t\r\n', 5)) {
      const expected = hashByRfc(body);
      assert.equal(hashByMailauth(body), expected, JSON.stringify(body));
      for (const sizes of [[1], [2], [1, 2], [3], [4], [1, 4], [5]])
        assert.equal(hashInChunks(body, sizes), expected, JSON.stringify({ body, sizes }));
    }
  });

  it('notices one irregular byte anywhere among lines of base64', () => {
    const lines = BASE64_LINE.repeat(8);
    for (let offset = 0; offset < lines.length; offset += 1) {
      for (const byte of '\n\r \t') {
        const body = lines.slice(0, offset) + byte + lines.slice(offset + 1);
        assert.equal(
          hashInChunks(body, [body.length]),
          hashByRfc(body),
          JSON.stringify({ at: offset, byte }),
        );
      }
    }
  });

  it('is right for long bodies of any shape, in chunks of any size', async () => {
    const token = fc.constantFrom(
      '\r\n',
      '\n',
      '\r',
      ' ',
      '\t',
      'a',
      '.',
      'From ',
      'a b\r\n',
      '\0',
      '\xe4',
      BASE64_LINE,
    );
    const count = fc.oneof(
      fc.integer({ min: 1, max: 3 }),
      fc.integer({ min: 1, max: 600 }),
      fc.constant(17_000),
    );
    const run = fc.tuple(token, count).map(([text, times]) => text.repeat(times).slice(0, 50_000));
    const size = fc.oneof(
      fc.integer({ min: 20, max: 200 }),
      fc.integer({ min: 16_380, max: 16_390 }),
      fc.constant(1e6),
    );
    const property = fc.property(
      fc.array(run, { maxLength: 10 }),
      fc.array(size, { minLength: 1 }),
      (runs, sizes) => {
        const body = runs.join('');
        const hash = hashInChunks(body, sizes);
        assert.equal(hash, hashByRfc(body));
        assert.equal(hash, hashByMailauth(body));
      },
    );
    await fc.assert(property, { seed: 6376, numRuns: 100 });
  });
});
