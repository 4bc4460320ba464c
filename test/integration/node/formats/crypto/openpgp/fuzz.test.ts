/** Feeds mutated OpenPGP keys, messages and armour to their parsers: only documented outcomes, and no exceptions. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { readArmour } from '#node/formats/crypto/openpgp/armour.ts';
import { encryptOpenPgp } from '#node/formats/crypto/openpgp/encrypt.ts';
import { openOpenPgp } from '#node/formats/crypto/openpgp/open.ts';
import { OpenPgpError } from '#node/formats/crypto/openpgp/openpgp-error.ts';
import { packetsOf } from '#node/formats/crypto/openpgp/packets.ts';
import { armourKeys, importPublicKeys } from '#node/formats/crypto/openpgp/public-key.ts';
import { signDetached } from '#node/formats/crypto/openpgp/sign.ts';
import { verifyDetached } from '#node/formats/crypto/openpgp/verify.ts';
import { fuzz, fuzzSeed } from '../../../../../support/fault/mutation.ts';
import { OurSide, trusted } from '../../../../../support/node/formats/crypto/openpgp/our-side.ts';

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
  let ours: OurSide;
  before(async () => {
    ours = await OurSide.start();
  });
  after(() => ours.gateway.stop());

  it(`survive mutated input, seed ${SEED}`, async () => {
    const own = await ours.make('curve25519');
    const atMs = Date.now();
    const recipients = [{ publicKey: own.publicKey, hidden: false }];
    const { message } = await encryptOpenPgp({ content: MAIL, recipients, signer: ours.signer(own), atMs });
    const { signature } = await signDetached(MAIL, ours.signer(own), atMs);
    const binary = readArmour(message)[0]?.binary as Buffer;
    const corpus = [
      message,
      binary,
      Buffer.from(signature),
      Buffer.from(own.publicKey),
      armourKeys([own.publicKey]),
    ];
    const feed = async (input: Buffer): Promise<void> => {
      try {
        for (const _packet of packetsOf(input));
      } catch (error) {
        if (!(error instanceof OpenPgpError)) throw error;
      }
      await importPublicKeys(input, { atMs, selfSignaturesOnly: true });
      const opened = await openOpenPgp({ ...ours.opening(own, [trusted(own.publicKey)]), message: input });
      // Two mutations can produce an unencrypted packet, which contains none of our plaintext.
      if (opened.kind === 'opened' && opened.layers.some((layer) => layer.kind === 'encrypted'))
        assert.deepEqual(Buffer.from(opened.content), MAIL, 'altered plaintext was released');
      const findSigners = async () => [trusted(own.publicKey)];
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
});
