/** OpenPGP messages, exchanged with Sequoia's `sq`. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { generateKey } from 'openpgp';
import { armourKeys } from '#node/formats/crypto/openpgp/armour.ts';
import { encryptOpenPgp } from '#node/formats/crypto/openpgp/encrypt.ts';
import { decryptOpenPgp } from '#node/formats/crypto/openpgp/open.ts';
import { importPublicKeys } from '#node/formats/crypto/openpgp/public-key.ts';
import { signDetached } from '#node/formats/crypto/openpgp/sign.ts';
import { verifyDetached } from '#node/formats/crypto/openpgp/verify.ts';
import { mustRun } from '#test/support/node/formats/crypto/openpgp/gnupg.ts';
import {
  knownSigners,
  type OurKey,
  OurSide,
  trustedKey,
} from '#test/support/node/formats/crypto/openpgp/our-side.ts';

const PLAINTEXT = Buffer.from('Content-Type: text/plain\r\n\r\nHello sequoia\r\n');

describe('OpenPGP with sq', () => {
  let ourSide: OurSide;
  let ourKey: OurKey;
  let folder: string;
  const file = (name: string, content: Uint8Array): string => {
    writeFileSync(join(folder, name), content);
    return join(folder, name);
  };
  before(async () => {
    ourSide = await OurSide.start();
    ourKey = await ourSide.make('curve25519');
    folder = mkdtempSync(join(tmpdir(), 'sealgate-sq-'));
    file('ours.pgp', armourKeys([ourKey.publicKey]));
  });
  after(async () => {
    rmSync(folder, { recursive: true });
    await ourSide.gateway.stop();
  });

  for (const suite of ['cv25519', 'rsa3k', 'rsa4k']) {
    it(`exchanges signed and encrypted messages in both directions with a ${suite} key`, async () => {
      const secret = join(folder, `${suite}.pgp`);
      mustRun('sq', ['key', 'generate', '-c', suite, '-u', `Sq <${suite}@example.net>`, '-e', secret]);
      const cert = mustRun('sq', ['key', 'extract-cert', secret]);
      const { keys } = await importPublicKeys(cert, { atMs: Date.now(), selfSignaturesOnly: false });
      const [partner] = keys;
      assert.ok(partner);
      assert.deepEqual(partner.addresses, [`${suite}@example.net`]);

      const { message } = await encryptOpenPgp({
        content: PLAINTEXT,
        recipients: [{ publicKey: partner.publicKey, hidden: false }],
        signer: ourSide.signer(ourKey),
        atMs: Date.now(),
      });
      const ourKeyFile = join(folder, 'ours.pgp');
      const args = ['--recipient-key', secret, '--signer-cert', ourKeyFile, '--signatures', '1'];
      assert.deepEqual(mustRun('sq', ['decrypt', ...args], message), PLAINTEXT);

      const fromSq = mustRun(
        'sq',
        ['encrypt', '--recipient-cert', ourKeyFile, '--signer-key', secret],
        PLAINTEXT,
      );
      const result = await decryptOpenPgp({
        ...ourSide.opening(ourKey, [trustedKey(partner.publicKey)]),
        message: fromSq,
      });
      assert.ok(result.kind === 'opened', JSON.stringify(result));
      assert.deepEqual(Buffer.from(result.content), PLAINTEXT);
      const signed = result.layers.at(-1);
      assert.ok(signed?.kind === 'signed' && signed.outcome === 'valid', JSON.stringify(result.layers));

      const signature = mustRun('sq', ['sign', '--detached', '--signer-key', secret], PLAINTEXT);
      const findSigners = knownSigners(trustedKey(partner.publicKey));
      const report = await verifyDetached({
        content: PLAINTEXT,
        signature,
        findSigners,
        atMs: Date.now(),
        whole: true,
      });
      assert.equal(report.outcome, 'valid');
      const ourSignature = await signDetached(PLAINTEXT, ourSide.signer(ourKey), Date.now());
      const verifyArgs = [
        'verify',
        '--signer-cert',
        ourKeyFile,
        '--detached',
        file('sig', ourSignature.signature),
      ];
      mustRun('sq', [...verifyArgs, file('mail', PLAINTEXT)]);
    });
  }
});

describe('RFC 9580 OpenPGP', () => {
  let ourSide: OurSide;
  before(async () => {
    ourSide = await OurSide.start();
  });
  after(() => ourSide.gateway.stop());

  for (const type of ['curve25519', 'curve448', 'rsa'] as const) {
    it(`signs, encrypts with SEIPDv2, decrypts and verifies with a version 6 ${type} key`, async () => {
      const { privateKey } = await generateKey({
        type,
        userIDs: [{ name: 'Six', email: 'six@example.net' }],
        ...(type === 'rsa' ? { rsaBits: 3072 } : {}),
        format: 'object',
        config: { v6Keys: true, aeadProtect: true },
      });
      const key = await ourSide.import(privateKey.write());
      assert.equal(key.fingerprint.length, 64);
      const request = { content: PLAINTEXT, signer: ourSide.signer(key), atMs: Date.now() };
      for (const hidden of [false, true]) {
        const { message, algorithms } = await encryptOpenPgp({
          ...request,
          recipients: [{ publicKey: key.publicKey, hidden }],
        });
        assert.equal(algorithms[0], 'AES-256-OCB');
        const result = await decryptOpenPgp({
          ...ourSide.opening(key, [trustedKey(key.publicKey)]),
          message,
        });
        assert.ok(result.kind === 'opened', JSON.stringify(result));
        assert.deepEqual(Buffer.from(result.content), PLAINTEXT);
        const [encrypted, signed] = result.layers;
        assert.ok(encrypted?.kind === 'encrypted' && encrypted.algorithms[0] === 'AES-256-OCB');
        assert.ok(signed?.kind === 'signed' && signed.outcome === 'valid', JSON.stringify(signed));
      }
      const { signature } = await signDetached(PLAINTEXT, ourSide.signer(key), Date.now());
      const findSigners = knownSigners(trustedKey(key.publicKey));
      const report = await verifyDetached({
        content: PLAINTEXT,
        signature,
        findSigners,
        atMs: Date.now(),
        whole: true,
      });
      assert.equal(report.outcome, 'valid');
    });
  }
});
