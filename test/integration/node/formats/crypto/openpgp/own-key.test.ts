/** Importing and using the gateway's own OpenPGP keys. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { after, before, describe, it } from 'node:test';
import { encryptKey, generateKey, PacketList, readPrivateKey } from 'openpgp';
import { signDetached } from '#node/formats/crypto/openpgp/sign.ts';
import { unpadSessionKey } from '#node/pki/keys/process/openpgp-session.ts';
import { OurSide } from '#test/support/node/formats/crypto/openpgp/our-side.ts';

describe('our own OpenPGP key', () => {
  let ourSide: OurSide;
  before(async () => {
    ourSide = await OurSide.start();
  });
  after(() => ourSide.gateway.stop());

  it('is imported with its passphrase, and rejected with another', async () => {
    const { privateKey } = await generateKey({ userIDs: [{ email: 'alice@example.org' }], format: 'object' });
    const locked = await encryptKey({ privateKey, passphrase: 'correct horse' });
    const key = await ourSide.import(locked.write(), 'correct horse');
    assert.equal(key.fingerprint, privateKey.getFingerprint());
    await signDetached(Buffer.from('x'), ourSide.signer(key), Date.now());
    assert.equal(
      (await ourSide.import(Buffer.from(locked.armor()), 'correct horse')).fingerprint,
      key.fingerprint,
    );
    await assert.rejects(ourSide.import(Buffer.from(locked.toPublic().armor()), ''), { code: 'malformed' });
    await assert.rejects(ourSide.import(locked.write(), 'wrong'), { code: 'wrong-password' });
    await assert.rejects(ourSide.import(locked.write(), ''), { code: 'wrong-password' });
  });

  it('is rejected if it is not a key, is public only, or has mismatched public and private parts', async () => {
    const generatePrivateKey = async () =>
      (await generateKey({ userIDs: [{ email: 'alice@example.org' }], format: 'object' })).privateKey;
    const keyA = await generatePrivateKey();
    const keyB = await generatePrivateKey();
    await assert.rejects(ourSide.import(randomBytes(50)), { code: 'malformed' });
    await assert.rejects(ourSide.import(keyA.toPublic().write()), { code: 'malformed' });
    const packets = keyA.toPacketList();
    const mixed = new PacketList();
    mixed.push(...packets);
    const [first] = packets;
    const secret = first as unknown as { privateParams: object };
    secret.privateParams = (keyB.keyPacket as unknown as { privateParams: object }).privateParams;
    await assert.rejects(ourSide.import(mixed.write()), { code: 'malformed' });
  });

  it('signs only if selected by the fingerprint of one of its packets, and never with SHA-1', async () => {
    const key = await ourSide.make('curve25519');
    const request = { keyId: key.keyId, input: randomBytes(10), prehashed: false, hash: 'sha256' } as const;
    await assert.rejects(ourSide.gateway.keys.openPgpSign({ ...request, fingerprint: 'ab'.repeat(20) }), {
      code: 'no-such-key',
    });
    await assert.rejects(
      ourSide.gateway.keys.openPgpSign({ ...request, fingerprint: key.fingerprint, hash: 'sha1' }),
      { code: 'wrong-key-type' },
    );
    await assert.rejects(
      ourSide.gateway.keys.openPgpSign({ ...request, fingerprint: key.fingerprint, prehashed: true }),
      { code: 'malformed' },
    );
  });

  it('decrypts nothing that is not addressed to it', async () => {
    const key = await ourSide.make('curve25519');
    for (const pkesk of [Buffer.alloc(0), randomBytes(100), Buffer.from('c10102', 'hex')]) {
      assert.equal(await ourSide.gateway.keys.openPgpSessionKey({ keyId: key.keyId, pkesk }), null);
    }
  });

  it('still signs after a restart, and its public key has no private part', async () => {
    const key = await ourSide.make('rsa3072');
    await ourSide.gateway.restart();
    const { signature } = await signDetached(Buffer.from('x'), ourSide.signer(key), Date.now());
    assert.ok(signature.length > 0);
    await assert.rejects(
      readPrivateKey({ binaryKey: new Uint8Array(key.publicKey) }),
      'the public key has no private part',
    );
  });
});

describe('the session key in an RSA block', () => {
  const key = randomBytes(32);
  const sum = key.reduce((total, byte) => (total + byte) & 0xffff, 0);
  const checksum = Buffer.from([sum >> 8, sum & 0xff]);
  // In a 256-byte block, the padding takes 218 bytes, or 219 without the cipher byte (9 is AES-256).
  const block = (padding: Uint8Array, ...rest: Uint8Array[]): Buffer =>
    Buffer.concat([Buffer.from([0, 2]), padding, Buffer.from([0]), ...rest]);
  const filledBuffer = (length: number): Buffer => Buffer.alloc(length, 0xff);

  it('is found after its padding', () => {
    assert.deepEqual(unpadSessionKey(block(filledBuffer(218), Buffer.from([9]), key, checksum), false), {
      cipher: 9,
      key,
    });
    assert.deepEqual(unpadSessionKey(block(filledBuffer(219), key, checksum), true), { cipher: null, key });
  });

  it('is not found when any part is wrong', () => {
    const validBlock = block(filledBuffer(218), Buffer.from([9]), key, checksum);
    for (const offset of [
      0,
      1,
      2 + 218,
      validBlock.length - 1,
      validBlock.length - 2,
      validBlock.length - 10,
      2 + 218 + 1,
    ]) {
      const altered = Buffer.from(validBlock);
      altered[offset] = (altered[offset] as number) ^ 0x41;
      assert.equal(unpadSessionKey(altered, false), null, `octet ${offset}`);
    }
    const withZeroInPadding = Buffer.from(validBlock);
    withZeroInPadding[100] = 0;
    assert.equal(unpadSessionKey(withZeroInPadding, false), null);
    assert.equal(unpadSessionKey(block(filledBuffer(4), Buffer.from([9]), key, checksum), false), null);
  });
});
