/** CMS content of known size that is read more than once. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createSizedContent, toBuffer } from '#node/formats/crypto/cms/content.ts';

for (const { sizeKiB, expectedRuns } of [
  { sizeKiB: 128, expectedRuns: 1 },
  { sizeKiB: 129, expectedRuns: 2 },
] as const) {
  test(`${sizeKiB} KiB of content from a reused buffer is complete on every read, and is generated ${expectedRuns === 1 ? 'only once' : 'for each read'}`, () => {
    let runs = 0;
    const content = createSizedContent(function* () {
      runs += 1;
      const reused = Buffer.alloc(1024);
      for (let n = 0; n < sizeKiB; n++) yield reused.fill(n);
    }, sizeKiB * 1024);
    const expected = Buffer.concat(Array.from({ length: sizeKiB }, (_, n) => Buffer.alloc(1024, n)));
    assert.deepEqual(toBuffer(content), expected);
    assert.deepEqual(toBuffer(content), expected);
    assert.equal(runs, expectedRuns);
  });
}
