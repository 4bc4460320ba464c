/** CMS content of known size that is read more than once. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createSizedContent, toBuffer } from '#node/formats/crypto/cms/content.ts';

for (const [pieces, walksWanted] of [
  [128, 1],
  [129, 2],
] as const) {
  test(`${pieces} KiB of content in borrowed chunks is complete on every read, and is generated ${walksWanted} time(s)`, () => {
    let walks = 0;
    const content = createSizedContent(function* () {
      walks += 1;
      const lent = Buffer.alloc(1024);
      for (let n = 0; n < pieces; n++) yield lent.fill(n);
    }, pieces * 1024);
    const wanted = Buffer.concat(Array.from({ length: pieces }, (_, n) => Buffer.alloc(1024, n)));
    assert.deepEqual(toBuffer(content), wanted);
    assert.deepEqual(toBuffer(content), wanted);
    assert.equal(walks, walksWanted);
  });
}
