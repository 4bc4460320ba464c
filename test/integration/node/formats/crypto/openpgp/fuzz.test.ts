/** Feeds mutated OpenPGP keys, messages and armour to their parsers: only documented outcomes, and no exceptions. */
import assert from 'node:assert/strict';
import { createSecretKey } from 'node:crypto';
import { after, before, describe, it } from 'node:test';
import { deflateRawSync } from 'node:zlib';
import { encryptSessionKey, enums, readKey } from 'openpgp';
import { encryptAead } from '#node/formats/crypto/openpgp/aead-data.ts';
import { armourKeys, readArmour } from '#node/formats/crypto/openpgp/armour.ts';
import { encryptCfb } from '#node/formats/crypto/openpgp/cfb-data.ts';
import { ChunkReader } from '#node/formats/crypto/openpgp/chunks.ts';
import { encryptOpenPgp } from '#node/formats/crypto/openpgp/encrypt.ts';
import { decryptOpenPgp } from '#node/formats/crypto/openpgp/open.ts';
import { OpenPgpError } from '#node/formats/crypto/openpgp/openpgp-error.ts';
import { packet, scanPackets, TAG } from '#node/formats/crypto/openpgp/packets.ts';
import { importPublicKeys } from '#node/formats/crypto/openpgp/public-key.ts';
import { chooseSigner, signDetached, signedFrame } from '#node/formats/crypto/openpgp/sign.ts';
import { verifyDetached } from '#node/formats/crypto/openpgp/verify.ts';
import { fuzz, fuzzSeed } from '#test/support/fault/mutation.ts';
import { OurSide, trustedKey } from '#test/support/node/formats/crypto/openpgp/our-side.ts';

const CASES = 300;
const SEED = fuzzSeed(9580);
const MAIL = Buffer.from('Content-Type: text/plain\r\n\r\nthe plan\r\n');

const tokens = [
  ...['c0', 'ff', '99', 'd2ffffffffff', 'e0', '00', '0303', '9501', 'cb'].map((hex) =>
    Buffer.from(hex, 'hex'),
  ),
  ...['-----BEGIN PGP MESSAGE-----\r\n', '\r\n\r\n', '=', 'Hash: SHA1\r\n', '- '].map((text) =>
    Buffer.from(text),
  ),
];

describe('OpenPGP parsers', () => {
  let ourSide: OurSide;
  before(async () => {
    ourSide = await OurSide.start();
  });
  after(() => ourSide.gateway.stop());

  it(`survive mutated input, seed ${SEED}`, async () => {
    const ourKey = await ourSide.make('curve25519');
    const atMs = Date.now();
    const recipients = [{ publicKey: ourKey.publicKey, hidden: false }];
    const { message } = await encryptOpenPgp({
      content: MAIL,
      recipients,
      signer: ourSide.signer(ourKey),
      atMs,
    });
    const { signature } = await signDetached(MAIL, ourSide.signer(ourKey), atMs);
    const binary = readArmour(message)[0]?.binary as Buffer;
    const corpus = [
      message,
      binary,
      Buffer.from(signature),
      Buffer.from(ourKey.publicKey),
      armourKeys([ourKey.publicKey]),
    ];
    const feed = async (input: Buffer): Promise<void> => {
      try {
        for (const _packet of scanPackets(input));
      } catch (error) {
        if (!(error instanceof OpenPgpError)) throw error;
      }
      await importPublicKeys(input, { atMs, selfSignaturesOnly: true });
      const result = await decryptOpenPgp({
        ...ourSide.opening(ourKey, [trustedKey(ourKey.publicKey)]),
        message: input,
      });
      // Two mutations can produce an unencrypted packet, which contains none of our plaintext.
      if (result.kind === 'opened' && result.layers.some((layer) => layer.kind === 'encrypted'))
        assert.deepEqual(Buffer.from(result.content), MAIL, 'altered plaintext was released');
      const findSigners = async () => [trustedKey(ourKey.publicKey)];
      const report = await verifyDetached({
        content: Buffer.from('other'),
        signature: input,
        findSigners,
        atMs,
        whole: true,
      });
      assert.equal(report.outcome, 'not-verified');
    };
    await fuzz({ cases: CASES, seed: SEED, corpus, tokens, feed });
  });

  // Anyone can encrypt to our key, so the integrity check does not protect the parsers behind it.
  it(`survive mutated packets inside intact encryption and compression, seed ${SEED}`, async () => {
    const ourKey = await ourSide.make('curve25519');
    const { before, after } = await signedFrame(await chooseSigner(ourSide.signer(ourKey), Date.now()), MAIL);
    const data = new Uint8Array(32).fill(7);
    const key = createSecretKey(data);
    const encryptionKeys = await readKey({ binaryKey: Uint8Array.from(ourKey.publicKey) });
    const pkesk = await encryptSessionKey({ data, algorithm: 'aes256', encryptionKeys, format: 'binary' });
    const suite = { cipher: enums.symmetric.aes256, aead: enums.aead.ocb };
    const zipPacket = (inside: Buffer): Buffer =>
      packet(TAG.compressed, Buffer.of(enums.compression.zip), deflateRawSync(inside));
    const encryptPacket = (inside: Buffer, isAead: boolean): Buffer => {
      const plain = new ChunkReader([inside]);
      const body = isAead
        ? encryptAead(plain, inside.length, suite, key)
        : encryptCfb(plain, inside.length, key);
      return Buffer.concat([pkesk, packet(TAG.seipd, ...body)]);
    };
    /** `form` is 0 for CFB, 1 for compressed CFB, 2 for AEAD, and 3 for compressed AEAD. */
    const isValid = async (inside: Buffer, form: number): Promise<boolean> => {
      const message = encryptPacket(form & 1 ? zipPacket(inside) : inside, form >= 2);
      const result = await decryptOpenPgp({
        ...ourSide.opening(ourKey, [trustedKey(ourKey.publicKey)]),
        message,
      });
      const valid = result.layers.some((layer) => layer.kind === 'signed' && layer.outcome === 'valid');
      if (valid)
        assert.ok(result.kind === 'opened' && MAIL.equals(result.content), 'altered content is valid');
      return valid;
    };
    const signed = Buffer.concat([before, MAIL, after]);
    const literal = packet(TAG.literal, Buffer.from('b\0\0\0\0\0other'));
    for (let form = 0; form < 4; form++) {
      assert.ok(await isValid(signed, form));
      for (const extra of [literal, zipPacket(literal), after]) {
        assert.ok(!(await isValid(Buffer.concat([extra, signed]), form)));
        assert.ok(!(await isValid(Buffer.concat([signed, extra]), form)));
      }
    }
    await fuzz({
      cases: CASES,
      seed: SEED,
      corpus: [signed, zipPacket(signed)],
      tokens: [...tokens, literal, after, packet(TAG.padding), packet(TAG.compressed)],
      feed: async (input, random) => void (await isValid(input, random(4))),
    });
  });
});
