/** RSA operations on the threads of the `keys` process. */
import assert from 'node:assert/strict';
import { constants, generateKeyPairSync, publicEncrypt, randomBytes } from 'node:crypto';
import { it } from 'node:test';
import { createRsaDecrypter } from '#node/pki/keys/process/rsa-threads.ts';

const KEY_PAIRS = [1024, 2048].map((modulusLength) => ({
  bytes: modulusLength / 8,
  ...generateKeyPairSync('rsa', { modulusLength }),
}));

async function assertDecryptsConcurrently(decrypt: ReturnType<typeof createRsaDecrypter>): Promise<void> {
  const requests = Array.from({ length: 30 }, (_, n) => {
    const { bytes, publicKey, privateKey } = KEY_PAIRS[n % 2]!;
    // Every fifth ciphertext is beyond the modulus or too long, and has no result.
    if (n % 5 === 0) return { privateKey, block: null, ciphertext: Buffer.alloc(bytes + (n % 3), 0xff) };
    const block = randomBytes(bytes).fill(0, 0, 1);
    const ciphertext = publicEncrypt({ key: publicKey, padding: constants.RSA_NO_PADDING }, block);
    return { privateKey, block, ciphertext };
  });
  assert.deepEqual(
    await Promise.all(requests.map(({ privateKey, ciphertext }) => decrypt(privateKey, ciphertext))),
    requests.map(({ block }) => block),
  );
}

for (const { cores, threads } of [
  { cores: 2, threads: 0 },
  { cores: 4, threads: 2 },
  { cores: 7, threads: 3 },
])
  it(`gives each request its own result, with ${threads} threads on ${cores} cores`, async (t) => {
    const started = t.mock.fn();
    const failed = t.mock.fn();
    const onWorker = (worker: NodeJS.EventEmitter) => started(worker.on('error', failed));
    process.on('worker', onWorker);
    t.after(() => process.off('worker', onWorker));
    const decrypt = createRsaDecrypter(cores);
    await assertDecryptsConcurrently(decrypt);
    await assertDecryptsConcurrently(decrypt);
    assert.equal(started.mock.callCount(), threads);
    assert.equal(failed.mock.callCount(), 0);
  });

it('decrypts without threads if they cannot be started', async () => {
  const decrypt = createRsaDecrypter(4, new URL('./removed-by-an-upgrade.js', import.meta.url));
  await assertDecryptsConcurrently(decrypt);
  await assertDecryptsConcurrently(decrypt);
});
