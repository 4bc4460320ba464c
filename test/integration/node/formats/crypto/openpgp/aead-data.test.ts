/** SEIPDv2 encryption and decryption, checked against OpenPGP.js. */
import assert from 'node:assert/strict';
import { createSecretKey, randomBytes } from 'node:crypto';
import { after, before, describe, it } from 'node:test';
import { createMessage, decrypt, encrypt, enums, generateKey, type PrivateKey, readMessage } from 'openpgp';
import { decryptAead, encryptAead } from '#node/formats/crypto/openpgp/aead-data.ts';
import { ChunkReader } from '#node/formats/crypto/openpgp/chunks.ts';
import { encryptOpenPgp } from '#node/formats/crypto/openpgp/encrypt.ts';
import { decryptOpenPgp } from '#node/formats/crypto/openpgp/open.ts';
import { type OurKey, OurSide } from '#test/support/node/formats/crypto/openpgp/our-side.ts';

const MODES = { OCB: enums.aead.ocb, GCM: enums.aead.gcm, EAX: enums.aead.eax };
const CHUNK_BYTES = 256 * 1024;

describe('SEIPDv2 interoperability with OpenPGP.js', () => {
  let ourSide: OurSide;
  let ourKey: OurKey;
  let privateKey: PrivateKey;
  before(async () => {
    ourSide = await OurSide.start();
    ({ privateKey } = await generateKey({
      type: 'curve25519',
      userIDs: [{ email: 'alice@example.org' }],
      format: 'object',
      config: { aeadProtect: true },
    }));
    ourKey = await ourSide.import(privateKey.write());
  });
  after(() => ourSide.gateway.stop());

  for (const [name, preferredAEADAlgorithm] of Object.entries(MODES)) {
    for (const size of [0, 1, 70_000]) {
      it(`reads what OpenPGP.js encrypts with ${name}, ${size} bytes, also in small chunks`, async () => {
        for (const aeadChunkSizeByte of [6, 12]) {
          const content = new Uint8Array(randomBytes(size));
          const message = await encrypt({
            message: await createMessage({ binary: content }),
            encryptionKeys: privateKey.toPublic(),
            format: 'binary',
            config: { aeadProtect: true, preferredAEADAlgorithm, aeadChunkSizeByte },
          });
          const result = await decryptOpenPgp({ ...ourSide.opening(ourKey), message: message as Uint8Array });
          assert.ok(result.kind === 'opened', JSON.stringify(result));
          assert.deepEqual(Buffer.from(result.content), Buffer.from(content));
          const [layer] = result.layers;
          assert.ok(layer?.kind === 'encrypted' && layer.algorithms[0] === `AES-256-${name}`);
        }
      });
    }
  }

  it('writes what OpenPGP.js can read, across chunk boundaries', async () => {
    for (const size of [0, 1, CHUNK_BYTES - 20, CHUNK_BYTES, 2 * CHUNK_BYTES + 1]) {
      const content = randomBytes(size);
      const request = {
        content,
        recipients: [{ publicKey: ourKey.publicKey, hidden: false }],
        atMs: Date.now(),
      };
      const { message } = await encryptOpenPgp({ ...request, signer: ourSide.signer(ourKey) });
      const { data, signatures } = await decrypt({
        message: await readMessage({ armoredMessage: message.toString() }),
        decryptionKeys: privateKey,
        verificationKeys: privateKey.toPublic(),
        format: 'binary',
      });
      assert.deepEqual(Buffer.from(data as Uint8Array), content);
      assert.ok(await signatures[0]?.verified);
    }
  });
});

describe('SEIPDv2 data', () => {
  const key = randomBytes(32);
  const plain = randomBytes(3 * CHUNK_BYTES + 100);
  const suite = { cipher: enums.symmetric.aes256, aead: enums.aead.ocb };
  const sealed = Buffer.concat([
    ...encryptAead(new ChunkReader([plain]), plain.length, suite, createSecretKey(key)),
  ]);
  const decrypt = (body: Buffer, sessionKey: Buffer): Buffer =>
    Buffer.concat([...decryptAead(new ChunkReader([body]), body.length, createSecretKey(sessionKey))]);
  const headerBytes = 36; // Version, cipher, AEAD mode, chunk size and 32 bytes of salt.
  const sealedChunkBytes = CHUNK_BYTES + 16; // With its authentication tag.

  it('survives a round trip', () => {
    assert.ok(decrypt(sealed, key).equals(plain));
  });

  it('is not released at all if it is truncated, reordered, extended or modified', () => {
    const chunk = (index: number): Buffer =>
      sealed.subarray(headerBytes + index * sealedChunkBytes, headerBytes + (index + 1) * sealedChunkBytes);
    const tail = sealed.subarray(headerBytes + 3 * sealedChunkBytes);
    const start = sealed.subarray(0, headerBytes);
    const changes: Record<string, Buffer> = {
      'without the last tag': sealed.subarray(0, sealed.length - 16),
      'cut in the middle': sealed.subarray(0, headerBytes + sealedChunkBytes + 100),
      'cut at a chunk': sealed.subarray(0, headerBytes + 2 * sealedChunkBytes),
      'without a chunk': Buffer.concat([start, chunk(0), chunk(2), tail]),
      'chunks swapped': Buffer.concat([start, chunk(1), chunk(0), chunk(2), tail]),
      'a chunk twice': Buffer.concat([start, chunk(0), chunk(0), chunk(1), chunk(2), tail]),
      'with trailing bytes': Buffer.concat([sealed, Buffer.alloc(16)]),
      nothing: Buffer.alloc(0),
      'with only the header': start,
    };
    for (const offset of [0, 1, 2, 3, 4, 35, 36, 1000, sealed.length - 1, sealed.length - 17]) {
      const changed = Buffer.from(sealed);
      changed[offset] = (changed[offset] as number) ^ 1;
      changes[`octet ${offset}`] = changed;
    }
    for (const [change, bytes] of Object.entries(changes)) {
      assert.throws(() => decrypt(bytes, key), { code: 'malformed' }, change);
    }
    assert.throws(() => decrypt(sealed, randomBytes(32)));
    assert.throws(() => decrypt(sealed, key.subarray(0, 16)));
  });
});
