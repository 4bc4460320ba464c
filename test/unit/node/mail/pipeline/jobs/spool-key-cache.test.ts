/** The keys of spooled messages: one call unseals all that were sealed in the same second, and a modified box is rejected. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { describe, it } from 'node:test';
import { createSpoolKeyCache } from '#node/mail/pipeline/jobs/spool-key-cache.ts';
import { KeysError } from '#node/pki/keys/keys-error.ts';
import { FIRST_KEY_VERSION, SealingKeys } from '#node/pki/keys/process/cluster-secrets.ts';
import {
  deriveBoxSecret,
  importBoxPrivateKey,
  newBoxKey,
  openWithPrivateKey,
  openWithSecret,
  sealToPublicKey,
} from '#node/storage/spool/sealed-box.ts';
import { until } from '#test/support/gateway/until.ts';

const pair = newBoxKey();
const privateKey = importBoxPrivateKey(pair.privateKey);

/** A position in a box that lies behind its ephemeral public key. */
const TAMPERED_OFFSET = 60;

function createCountingCache(lifetimeMs?: number) {
  let callCount = 0;
  const open = createSpoolKeyCache(
    {
      async sealedKeySecret({ box }) {
        callCount += 1;
        const { shared, recipient } = deriveBoxSecret(privateKey, box);
        return { shared: Uint8Array.from(shared), recipient };
      },
    },
    lifetimeMs,
  );
  return { open, countCalls: () => callCount };
}

describe('the keys of spooled messages', () => {
  it('are unsealed with one call for all that were sealed together', async () => {
    const { open, countCalls } = createCountingCache();
    const keys = Array.from({ length: 20 }, () => randomBytes(32));
    const boxes = keys.map((key) => sealToPublicKey(pair.publicKey, key));
    assert.deepEqual(await Promise.all(boxes.map(open)), keys);
    assert.equal(countCalls(), 1);
  });

  it('stay sealed if the box was modified or is for another recipient', async () => {
    const { open } = createCountingCache();
    const box = sealToPublicKey(pair.publicKey, randomBytes(32));
    await open(box);
    const changed = Buffer.from(box);
    changed[TAMPERED_OFFSET] = (changed[TAMPERED_OFFSET] as number) ^ 1;
    await assert.rejects(open(changed));
    await assert.rejects(open(sealToPublicKey(newBoxKey().publicKey, randomBytes(32))));
    await assert.rejects(open(box.subarray(0, 20)));
  });

  it('are not affected by a damaged message that was sealed with them', async () => {
    const open = createSpoolKeyCache({
      async sealedKeySecret({ box }) {
        try {
          openWithPrivateKey(privateKey, box);
        } catch {
          throw new KeysError('malformed', 'not sealed to this cluster');
        }
        const { shared, recipient } = deriveBoxSecret(privateKey, box);
        return { shared: Uint8Array.from(shared), recipient };
      },
    });
    const key = randomBytes(32);
    const [first, second, intact] = [1, 2, 3].map(() => sealToPublicKey(pair.publicKey, key)) as [
      Buffer,
      Buffer,
      Buffer,
    ];
    for (const box of [first, second]) box[TAMPERED_OFFSET] = (box[TAMPERED_OFFSET] as number) ^ 1;
    const results = await Promise.allSettled([first, second, intact, intact].map(open));
    assert.deepEqual(
      results.map(({ status }) => status),
      ['rejected', 'rejected', 'fulfilled', 'fulfilled'],
    );
  });

  it('are unsealed correctly for each of many concurrent requests', async () => {
    const vault = { listVersions: async () => [], find: async () => Buffer.from(pair.privateKey) };
    const keys = new SealingKeys(vault as never, 'spool');
    await keys.refresh(FIRST_KEY_VERSION);
    const other = newBoxKey().publicKey;
    const boxes = Array.from({ length: 80 }, (_, n) => {
      sealToPublicKey(other, Buffer.alloc(1)); // The next one starts a new key agreement.
      return sealToPublicKey(pair.publicKey, Buffer.from([n]));
    });
    const secrets = await Promise.all(boxes.map((box) => keys.deriveBoxSecret(box)));
    assert.deepEqual(
      boxes.map((box, n) => openWithSecret(secrets[n]!, box)[0]),
      boxes.map((_, n) => n),
    );
  });

  it('are requested again after the cached result is evicted', async () => {
    const { open, countCalls } = createCountingCache(1);
    const key = randomBytes(32);
    const box = sealToPublicKey(pair.publicKey, key);
    assert.deepEqual(await open(box), key);
    await until(
      async () => (await open(box)).length === 32 && countCalls() > 1,
      5000,
      () => 'the secret was not requested again',
    );
    assert.deepEqual(await open(box), key);
  });
});
