/** Reducing an OpenPGP key to what one address needs. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { generateKey, readKey } from 'openpgp';
import { getMinimalKey } from '#node/formats/crypto/openpgp/minimal-key.ts';

const ADDRESS = 'alice@example.org';
const MINUTE_MS = 60_000;

async function newKey(options: { keyExpirationTime?: number } = {}): Promise<Uint8Array> {
  const { publicKey } = await generateKey({ userIDs: [{ email: ADDRESS }], format: 'binary', ...options });
  return publicKey;
}

describe('the minimal form of a key', () => {
  it('has the fingerprint of the given key, even directly after a call with another key for the same address', async () => {
    const nowMs = Date.now();
    for (const key of [await newKey(), await newKey()]) {
      const minimal = await getMinimalKey(key, ADDRESS, nowMs);
      assert.ok(minimal);
      const [given, read] = await Promise.all([key, minimal].map((binaryKey) => readKey({ binaryKey })));
      assert.equal(read?.getFingerprint(), given?.getFingerprint());
    }
  });

  it('is absent for another address, and once the key has expired', async () => {
    const nowMs = Date.now();
    const key = await newKey({ keyExpirationTime: 3600 });
    assert.ok(await getMinimalKey(key, ADDRESS, nowMs));
    assert.equal(await getMinimalKey(key, 'bob@example.org', nowMs), null);
    assert.equal(await getMinimalKey(key, ADDRESS, nowMs + 61 * MINUTE_MS), null);
  });
});
