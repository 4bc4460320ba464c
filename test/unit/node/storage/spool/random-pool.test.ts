/** Random bytes that are drawn from a pool. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { pooledRandomBytes } from '#node/storage/spool/random-pool.ts';

it('random bytes have the requested length, never repeat, and are evenly distributed', () => {
  const sizes = [4, 16, 32, 100];
  const samples = Array.from({ length: 2000 }, (_, i) =>
    pooledRandomBytes(sizes[i % sizes.length] as number),
  );
  const texts = samples.map((bytes) => bytes.toString('hex'));
  for (const [i, bytes] of samples.entries()) assert.equal(bytes.length, sizes[i % sizes.length]);
  const salts = texts.filter((text) => text.length >= 32).map((text) => text.slice(0, 32));
  assert.equal(new Set(salts).size, salts.length);
  const counts = new Array<number>(256).fill(0);
  for (const byte of Buffer.concat(samples)) counts[byte] = (counts[byte] as number) + 1;
  assert.ok(Math.min(...counts) > 150 && Math.max(...counts) < 450, `of 76,000 bytes: ${counts}`); // 297 are expected of each; the margin is eight standard deviations.
});
