/** Chunks of large messages do not accumulate in memory. */
import assert from 'node:assert/strict';
import { createCipheriv, randomBytes } from 'node:crypto';
import { test } from 'node:test';
import { trackGarbage } from '#node/storage/spool/minor-gc.ts';

const PIECE_BYTES = 64 * 1024;
const PIECES = 3200; // 200 MB.
const PEAK_BYTES_MAX = 32 * 1024 * 1024; // Without the collections, 64 MB or more.

/** The peak size of off-heap buffers while the sealed chunks are created and dropped. */
function measurePeak(afterEachPiece: () => void): number {
  const before = process.memoryUsage().arrayBuffers;
  const plain = randomBytes(PIECE_BYTES);
  let peak = 0;
  for (let i = 0; i < PIECES; i++) {
    createCipheriv('aes-256-gcm', plain.subarray(0, 32), plain.subarray(0, 12)).update(plain);
    afterEachPiece();
    peak = Math.max(peak, process.memoryUsage().arrayBuffers - before);
  }
  return peak;
}

test('the garbage from processing a large message is collected while it is still small', () => {
  const peak = measurePeak(() => trackGarbage(PIECE_BYTES));
  assert.ok(peak < PEAK_BYTES_MAX, `${peak} bytes`);
});
