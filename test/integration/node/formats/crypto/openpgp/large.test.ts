/** OpenPGP messages that are large enough to be streamed instead of processed in memory. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { after, before, describe, it } from 'node:test';
import { deflateRawSync } from 'node:zlib';
import { createMessage, enums, generateKey, sign } from 'openpgp';
import { concatChunks } from '#domain/formats/mime/text.ts';
import {
  BLOCK_BYTES_MAX,
  createMemoryScratch,
  IN_MEMORY_BYTES_MAX,
  splitIntoBlocks,
} from '#node/formats/crypto/openpgp/chunks.ts';
import { encryptOpenPgp } from '#node/formats/crypto/openpgp/encrypt.ts';
import { decryptAndVerifyToScratch, decryptOpenPgp } from '#node/formats/crypto/openpgp/open.ts';
import { packet, TAG } from '#node/formats/crypto/openpgp/packets.ts';
import { verifyDetached } from '#node/formats/crypto/openpgp/verify.ts';
import { createSealedScratch } from '#node/storage/spool/sealed-scratch.ts';
import { Gnupg } from '#test/support/node/formats/crypto/openpgp/gnupg.ts';
import {
  knownSigners,
  type OurKey,
  OurSide,
  trustedKey,
} from '#test/support/node/formats/crypto/openpgp/our-side.ts';

const MAIL = Buffer.from(randomBytes(300_000).toString('base64').replace(/.{76}/g, '$&\r\n'));
const KEYS = {
  rsa: ['Key-Type: RSA', 'Key-Length: 2048'],
  eddsa: ['Key-Type: EDDSA', 'Key-Curve: ed25519'],
  ecdsa: ['Key-Type: ECDSA', 'Key-Curve: nistp256'],
};

describe('a large OpenPGP message', () => {
  let ourSide: OurSide;
  let ourKey: OurKey;
  let gpg: Gnupg;
  let partners: ReturnType<typeof trustedKey>[];
  before(async () => {
    ourSide = await OurSide.start();
    ourKey = await ourSide.make('curve25519');
    gpg = new Gnupg('gpg');
    gpg.mustRun(['--import'], ourKey.publicKey);
    partners = Object.entries(KEYS).map(([name, lines]) =>
      trustedKey(gpg.makeKey(`${name}@example.net`, lines)),
    );
  });
  after(async () => {
    gpg.close();
    await ourSide.gateway.stop();
  });

  const signAndEncrypt = (content: Buffer, options: string): Buffer =>
    gpg.mustRun(['--sign', '--encrypt', '-r', ourKey.fingerprint, ...options.split(' ')], content);

  it('from GnuPG is decrypted and verified, whatever its form', async () => {
    const huge = randomBytes(5_000_000);
    for (const [content, options] of [
      [MAIL, '-a -u rsa@example.net --compress-algo zlib --digest-algo SHA512'],
      [MAIL, '-a -u eddsa@example.net --compress-algo zip --textmode --emit-version'],
      [MAIL, '-u ecdsa@example.net --compress-algo bzip2 --cipher-algo AES'],
      [MAIL, '-a -u rsa@example.net --cipher-algo TWOFISH --digest-algo SHA224'],
      [huge, '-a -u eddsa@example.net -z 0'],
    ] as const) {
      const message = signAndEncrypt(content, options);
      const request = { ...ourSide.opening(ourKey, partners), message: () => splitIntoBlocks([message]) };
      const result = await decryptAndVerifyToScratch(request, () => createSealedScratch(gpg.home));
      assert.ok(result.kind === 'opened', options);
      assert.ok(content.equals(concatChunks(result.content.chunks())), options);
      const layer = result.layers.at(-1);
      assert.ok(layer?.kind === 'signed' && layer.outcome === 'valid', options);
    }
  });

  it('is read by GnuPG 1 and 2', async () => {
    const signer = await ourSide.make('rsa3072');
    for (const program of ['gpg1', 'gpg'] as const) {
      const other = new Gnupg(program);
      try {
        const rsa = [...KEYS.rsa, 'Subkey-Type: RSA', 'Subkey-Length: 2048'];
        const curve = [...KEYS.eddsa, 'Subkey-Type: ECDH', 'Subkey-Curve: cv25519'];
        const publicKey = other.makeKey('bob@example.net', program === 'gpg1' ? rsa : curve);
        other.mustRun(['--import'], signer.publicKey);
        const { message } = await encryptOpenPgp({
          content: () => splitIntoBlocks([MAIL]),
          recipients: [{ publicKey, hidden: false }],
          signer: ourSide.signer(signer),
          atMs: Date.now(),
        });
        const { status, stdout, stderr } = other.run(['--status-fd', '2', '--decrypt'], message);
        assert.equal(status, 0, stderr);
        assert.match(stderr, /GOODMDC/);
        assert.match(stderr, /VALIDSIG/);
        assert.ok(stdout.equals(MAIL));
      } finally {
        other.close();
      }
    }
  });

  it('has a valid signature only if it is unchanged, apart from the line ends of a text', async () => {
    async function verify(signature: Uint8Array, content: Buffer, keys = partners): Promise<string> {
      const request = { signature, findSigners: knownSigners(...keys), atMs: Date.now(), whole: true };
      const { outcome, problem } = await verifyDetached({ ...request, content });
      return problem ?? outcome;
    }
    const text = Buffer.from(MAIL).fill('\r\n', BLOCK_BYTES_MAX - 1, BLOCK_BYTES_MAX + 1);
    const withBareLf = Buffer.from(text.toString().replaceAll('\r', ''));
    const altered = Buffer.from(text).fill('!', 9, 10);
    const verifyForms = async (signature: Uint8Array, keys = partners) => ({
      original: await verify(signature, text, keys),
      withBareLf: await verify(signature, withBareLf, keys),
      altered: await verify(signature, altered, keys),
    });
    const onlyOriginalValid = { original: 'valid', withBareLf: 'bytes-altered', altered: 'bytes-altered' };
    for (const name of Object.keys(KEYS)) {
      const signDetached = (...mode: string[]): Buffer =>
        gpg.mustRun(['-b', '-u', `${name}@example.net`, ...mode], text);
      assert.deepEqual(await verifyForms(signDetached()), onlyOriginalValid);
      assert.deepEqual(await verifyForms(signDetached('--textmode')), {
        ...onlyOriginalValid,
        withBareLf: 'valid',
      });
      const forged = signDetached();
      forged[forged.length - 1]! ^= 1; // The two octets of the digest in the packet still match.
      assert.equal(await verify(forged, text), 'bytes-altered');
    }
    const config = { v6Keys: true, preferredHashAlgorithm: enums.hash.sha3_512 };
    const { privateKey } = await generateKey({
      type: 'curve25519',
      userIDs: [{ name: 'v6' }],
      format: 'object',
      config,
    });
    const message = await createMessage({ binary: new Uint8Array(text) });
    const salted = await sign({ message, signingKeys: privateKey, detached: true, format: 'binary', config });
    const keys = [trustedKey(privateKey.toPublic().write())];
    assert.deepEqual(await verifyForms(salted as Uint8Array, keys), onlyOriginalValid);
  });

  it('is inflated up to the end of its deflate stream, and only within the budget', async () => {
    const deflated = deflateRawSync(packet(TAG.literal, Buffer.from('b\0\0\0\0\0'), MAIL));
    const decryptForOutcome = async (data: Buffer, remainingBytes = 1_000_000): Promise<string> => {
      const message = packet(TAG.compressed, Buffer.of(enums.compression.zip), data);
      return (await decryptOpenPgp({ ...ourSide.opening(null, [], { remainingBytes }), message })).kind;
    };
    assert.equal(await decryptForOutcome(Buffer.concat([deflated, randomBytes(200_000)])), 'opened');
    assert.equal(await decryptForOutcome(deflated.subarray(0, -1)), 'not-opened');
    assert.equal(await decryptForOutcome(Buffer.from(deflated).fill(0xff, 0, 1)), 'not-opened');
    assert.equal(await decryptForOutcome(deflated, MAIL.length), 'not-opened');
  });

  it('is not released if it was changed, and not reported as damaged if the disk is full', async () => {
    const message = signAndEncrypt(MAIL, '-u eddsa@example.net --compress-algo zlib');
    const changed = Buffer.from(message);
    changed[changed.length - 1]! ^= 1;
    assert.equal((await decryptOpenPgp({ ...ourSide.opening(ourKey), message: changed })).kind, 'not-opened');
    for (const [sent, failingScratchNumber] of [
      [message, 2],
      [signAndEncrypt(Buffer.alloc(IN_MEMORY_BYTES_MAX), '-z 0'), 1],
    ] as const) {
      let producedCount = 0;
      let closedCount = 0;
      const write = (): never => {
        throw Object.assign(new Error('no space'), { code: 'ENOSPC' });
      };
      const newScratch = () => ({
        ...createMemoryScratch(),
        close: () => void closedCount++,
        ...(++producedCount === failingScratchNumber && { write }),
      });
      await assert.rejects(
        decryptAndVerifyToScratch({ ...ourSide.opening(ourKey), message: sent }, newScratch),
        {
          code: 'ENOSPC',
        },
      );
      assert.equal(closedCount, producedCount);
    }
  });
});
