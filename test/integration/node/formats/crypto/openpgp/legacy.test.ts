/** OpenPGP messages, exchanged with GnuPG 1 and its older algorithms. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { encryptOpenPgp } from '#node/formats/crypto/openpgp/encrypt.ts';
import { decryptOpenPgp } from '#node/formats/crypto/openpgp/open.ts';
import { describeKey } from '#node/formats/crypto/openpgp/public-key.ts';
import { signDetached } from '#node/formats/crypto/openpgp/sign.ts';
import { verifyDetached } from '#node/formats/crypto/openpgp/verify.ts';
import { Gnupg } from '#test/support/node/formats/crypto/openpgp/gnupg.ts';
import {
  knownSigners,
  type OurKey,
  OurSide,
  trustedKey,
} from '#test/support/node/formats/crypto/openpgp/our-side.ts';

const MAIL = Buffer.from('Content-Type: text/plain\r\n\r\nAs it was in 1998\r\n');

describe('OpenPGP with GnuPG 1', () => {
  let ourSide: OurSide;
  let gpg1: Gnupg;
  let ourKey: OurKey;
  let partner: Buffer;
  before(async () => {
    ourSide = await OurSide.start();
    gpg1 = new Gnupg('gpg1');
    ourKey = await ourSide.make('rsa3072');
    gpg1.mustRun(['--import'], ourKey.publicKey);
    partner = gpg1.makeKey('rsa@example.net', [
      'Key-Type: RSA',
      'Key-Length: 2048',
      'Subkey-Type: RSA',
      'Subkey-Length: 2048',
    ]);
  });
  after(async () => {
    gpg1.close();
    await ourSide.gateway.stop();
  });

  it('GnuPG decrypts and verifies what we sign and encrypt', async () => {
    const request = { content: MAIL, signer: ourSide.signer(ourKey), atMs: Date.now() };
    const { message } = await encryptOpenPgp({
      ...request,
      recipients: [{ publicKey: partner, hidden: false }],
    });
    const { stdout, stderr } = gpg1.run(['--status-fd', '2', '--decrypt'], message);
    assert.deepEqual(stdout, MAIL, stderr);
    assert.match(stderr, /GOODSIG/);
    const { signature } = await signDetached(MAIL, ourSide.signer(ourKey), Date.now());
    assert.equal(gpg1.run(['--verify', gpg1.file('sig', signature), gpg1.file('mail', MAIL)]).status, 0);
  });

  const isWeakByCipher = {
    '3DES': true,
    CAST5: true,
    BLOWFISH: true,
    AES: false,
    AES192: false,
    AES256: false,
    TWOFISH: false,
  };
  for (const [cipher, weak] of Object.entries(isWeakByCipher)) {
    for (const compression of ['none', 'zip', 'zlib', 'bzip2']) {
      it(`decrypts ${cipher} with compression ${compression}${weak ? ', and reports it as weak' : ''}`, async () => {
        const message = gpg1.mustRun(
          [
            '-r',
            ourKey.fingerprint,
            '--cipher-algo',
            cipher,
            '--compress-algo',
            compression,
            '--force-mdc',
            '-e',
          ],
          MAIL,
        );
        const result = await decryptOpenPgp({ ...ourSide.opening(ourKey), message });
        assert.ok(result.kind === 'opened', JSON.stringify(result));
        assert.deepEqual(Buffer.from(result.content), MAIL);
        const [layer] = result.layers;
        assert.ok(layer?.kind === 'encrypted');
        assert.equal(layer.weak.length, weak ? 1 : 0, layer.weak.join());
        assert.equal(result.layers.length, compression === 'none' ? 1 : 2);
      });
    }
  }

  it('reports a cipher that cannot be read: IDEA', async () => {
    const message = gpg1.mustRun(
      ['-r', ourKey.fingerprint, '--cipher-algo', 'IDEA', '--force-mdc', '-e'],
      MAIL,
    );
    const result = await decryptOpenPgp({ ...ourSide.opening(ourKey), message });
    const [layer] = result.layers;
    assert.ok(result.kind === 'not-opened' && layer?.kind === 'encrypted');
    assert.equal(layer.unknownMethod, 'IDEA');
  });

  const hashes = {
    SHA256: ['valid', undefined],
    SHA384: ['valid', undefined],
    SHA512: ['valid', undefined],
    SHA224: ['valid', undefined],
    SHA1: ['not-verified', 'weak-algorithm'],
    RIPEMD160: ['not-verified', 'forbidden-algorithm'],
    MD5: ['not-verified', 'forbidden-algorithm'],
  } as const;
  for (const [hash, [outcome, problem]] of Object.entries(hashes)) {
    it(`a signature with ${hash} is ${problem ?? outcome}`, async () => {
      const signature = gpg1.mustRun(['-u', 'rsa@example.net', '--digest-algo', hash, '--detach-sign'], MAIL);
      const report = await verifyDetached({
        content: MAIL,
        signature,
        findSigners: knownSigners(trustedKey(partner)),
        atMs: Date.now(),
        whole: true,
      });
      assert.equal(report.outcome, outcome);
      assert.equal(report.problem, problem);
      assert.equal(report.weak.length, problem ? 1 : 0);
    });
  }

  it('version 3 signatures are reported as unsupported', async () => {
    const args = ['-u', 'rsa@example.net', '--force-v3-sigs', '--digest-algo', 'SHA256', '--detach-sign'];
    const signature = gpg1.mustRun(args, MAIL);
    const findSigners = knownSigners(trustedKey(partner));
    const report = await verifyDetached({
      content: MAIL,
      signature,
      findSigners,
      atMs: Date.now(),
      whole: true,
    });
    assert.equal(report.problem, 'unsupported');
  });

  it('DSA is verified and ElGamal decrypted, both are reported as weak, and neither is used to send', async () => {
    const dsa = gpg1.makeKey('dsa@example.net', [
      'Key-Type: DSA',
      'Key-Length: 2048',
      'Subkey-Type: ELG-E',
      'Subkey-Length: 2048',
    ]);
    const description = await describeKey(dsa, Date.now());
    assert.deepEqual(description.usages, ['sign']);
    assert.equal(description.weak, true);
    const recipients = [{ publicKey: dsa, hidden: false }];
    await assert.rejects(encryptOpenPgp({ content: MAIL, recipients, signer: null, atMs: Date.now() }), {
      code: 'recipient-key-unusable',
    });
    const key = await ourSide.import(gpg1.mustRun(['--export-secret-keys', 'dsa@example.net']));
    const message = gpg1.mustRun(
      ['-u', 'dsa@example.net', '-r', 'dsa@example.net', '--digest-algo', 'SHA256', '-se'],
      MAIL,
    );
    const result = await decryptOpenPgp({ ...ourSide.opening(key, [trustedKey(dsa)]), message });
    assert.ok(result.kind === 'opened', JSON.stringify(result));
    const [encrypted, , signed] = result.layers;
    assert.ok(encrypted?.kind === 'encrypted' && signed?.kind === 'signed');
    assert.deepEqual(
      encrypted.weak.filter((name) => name.startsWith('ElGamal')),
      ['ElGamal-2048'],
    );
    assert.equal(signed.outcome, 'valid');
    assert.deepEqual(signed.weak, ['DSA-2048']);
    await assert.rejects(signDetached(MAIL, ourSide.signer(key), Date.now()), {
      code: 'signing-key-unusable',
    });
  });
});

it('an Ed25519 signature over SHA-1 is reported as a forbidden algorithm, not as an altered message', async () => {
  const gpg = new Gnupg('gpg');
  try {
    const key = gpg.makeKey('carol@example.net', ['Key-Type: EDDSA', 'Key-Curve: ed25519']);
    const signature = gpg.mustRun(['--digest-algo', 'SHA1', '--detach-sign'], MAIL);
    const request = { content: MAIL, signature, atMs: Date.now(), whole: true };
    const report = await verifyDetached({ ...request, findSigners: knownSigners(trustedKey(key)) });
    assert.equal(report.problem, 'forbidden-algorithm');
  } finally {
    gpg.close();
  }
});
