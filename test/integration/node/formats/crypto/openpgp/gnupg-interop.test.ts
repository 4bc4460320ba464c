/** OpenPGP messages and keys, exchanged with GnuPG 2. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { after, before, describe, it } from 'node:test';
import { encryptOpenPgp } from '#node/formats/crypto/openpgp/encrypt.ts';
import { decryptOpenPgp } from '#node/formats/crypto/openpgp/open.ts';
import { importPublicKeys } from '#node/formats/crypto/openpgp/public-key.ts';
import { signCleartext, signDetached } from '#node/formats/crypto/openpgp/sign.ts';
import { verifyDetached } from '#node/formats/crypto/openpgp/verify.ts';
import { Gnupg } from '#test/support/node/formats/crypto/openpgp/gnupg.ts';
import {
  knownSigners,
  type OurKey,
  OurSide,
  trustedKey,
} from '#test/support/node/formats/crypto/openpgp/our-side.ts';

const MAIL = Buffer.from('Content-Type: text/plain\r\n\r\nGr\u00fc\u00dfe from the gateway\r\n');

/** External keys that GnuPG 2.2 generates, as lines of its parameter file. */
const KEYS: Record<string, string[]> = {
  'RSA-3072': ['Key-Type: RSA', 'Key-Length: 3072', 'Subkey-Type: RSA', 'Subkey-Length: 3072'],
  Ed25519: ['Key-Type: EDDSA', 'Key-Curve: ed25519', 'Subkey-Type: ECDH', 'Subkey-Curve: cv25519'],
  'ECDSA P-256': ['Key-Type: ECDSA', 'Key-Curve: nistp256', 'Subkey-Type: ECDH', 'Subkey-Curve: nistp256'],
  'ECDSA P-384': ['Key-Type: ECDSA', 'Key-Curve: nistp384', 'Subkey-Type: ECDH', 'Subkey-Curve: nistp384'],
  'ECDSA P-521': ['Key-Type: ECDSA', 'Key-Curve: nistp521', 'Subkey-Type: ECDH', 'Subkey-Curve: nistp521'],
  'ECDSA brainpoolP256r1': [
    'Key-Type: ECDSA',
    'Key-Curve: brainpoolP256r1',
    'Subkey-Type: ECDH',
    'Subkey-Curve: brainpoolP256r1',
  ],
  'ECDSA brainpoolP512r1': [
    'Key-Type: ECDSA',
    'Key-Curve: brainpoolP512r1',
    'Subkey-Type: ECDH',
    'Subkey-Curve: brainpoolP512r1',
  ],
};

describe('OpenPGP with GnuPG 2', () => {
  let ourSide: OurSide;
  let gpg: Gnupg;
  const ourKeys: Record<string, OurKey> = {};
  before(async () => {
    ourSide = await OurSide.start();
    gpg = new Gnupg('gpg');
    ourKeys.Ed25519 = await ourSide.make('curve25519');
    ourKeys['RSA-3072'] = await ourSide.make('rsa3072');
    for (const key of Object.values(ourKeys)) gpg.mustRun(['--import'], key.publicKey);
  });
  after(async () => {
    gpg.close();
    await ourSide.gateway.stop();
  });

  for (const [name, parameters] of Object.entries(KEYS)) {
    const address = `${name.toLowerCase().replaceAll(' ', '-')}@example.net`;
    describe(`an external user with ${name}`, () => {
      let partner: Uint8Array;
      before(async () => {
        const file = gpg.makeKey(address, parameters);
        const { keys, refused } = await importPublicKeys(file, {
          atMs: Date.now(),
          selfSignaturesOnly: true,
        });
        assert.deepEqual(refused, []);
        assert.equal(keys.length, 1);
        assert.deepEqual(keys[0]?.addresses, [address]);
        assert.deepEqual(keys[0]?.usages, ['sign', 'encrypt']);
        assert.equal(keys[0]?.algorithm, name);
        partner = keys[0]?.publicKey as Uint8Array;
      });

      it('reads what we sign and encrypt', async () => {
        const { message } = await encryptOpenPgp({
          content: MAIL,
          recipients: [{ publicKey: partner, hidden: false }],
          signer: ourSide.signer(ourKeys.Ed25519 as OurKey),
          atMs: Date.now(),
        });
        const { stdout, stderr } = gpg.run(['--status-fd', '2', '--decrypt'], message);
        assert.deepEqual(stdout, MAIL, stderr);
        assert.match(stderr, /GOODSIG/);
        assert.match(stderr, /DECRYPTION_OKAY/);
      });

      it('sends signed and encrypted messages that we can read', async () => {
        const key = ourKeys['RSA-3072'] as OurKey;
        const message = gpg.mustRun(
          ['--local-user', address, '--recipient', key.fingerprint, '--armor', '--sign', '--encrypt'],
          MAIL,
        );
        const result = await decryptOpenPgp({ ...ourSide.opening(key, [trustedKey(partner)]), message });
        assert.equal(result.kind, 'opened');
        assert.deepEqual(Buffer.from(result.kind === 'opened' ? result.content : ''), MAIL);
        const [encrypted, signed] = result.layers;
        assert.deepEqual(encrypted, {
          kind: 'encrypted',
          technology: 'openpgp',
          algorithms: ['AES-256-CFB-MDC', 'RSA-3072'],
          weak: [],
          authenticated: true,
          outcome: 'opened',
        });
        assert.ok(signed?.kind === 'signed');
        assert.equal(signed.outcome, 'valid', JSON.stringify(signed));
        assert.equal(signed.algorithms[0], name);
        assert.deepEqual(signed.signer?.addresses, [address]);
      });

      it('makes detached signatures that verify until a byte changes', async () => {
        const signature = gpg.mustRun(['--local-user', address, '--armor', '--detach-sign'], MAIL);
        const request = {
          signature,
          findSigners: knownSigners(trustedKey(partner)),
          atMs: Date.now(),
          whole: true,
        };
        assert.equal((await verifyDetached({ ...request, content: MAIL })).outcome, 'valid');
        const changed = Buffer.from(MAIL);
        changed[40] = 0x21;
        const report = await verifyDetached({ ...request, content: changed });
        assert.equal(report.problem, 'bytes-altered');
        assert.equal(report.signer, null);
      });

      it('has a key that can be imported as our own, and then signs and decrypts', async () => {
        const secret = gpg.mustRun(['--export-secret-keys', address]);
        const key = await ourSide.import(secret);
        const { signature } = await signDetached(MAIL, ourSide.signer(key), Date.now());
        const file = gpg.file('mail', MAIL);
        assert.equal(gpg.run(['--verify', gpg.file('sig', signature), file]).status, 0);
        const message = gpg.mustRun(['--recipient', address, '--encrypt'], MAIL);
        const result = await decryptOpenPgp({ ...ourSide.opening(key), message });
        assert.deepEqual(result.kind === 'opened' ? Buffer.from(result.content) : result, MAIL);
      });
    });
  }

  for (const name of ['Ed25519', 'RSA-3072']) {
    it(`our ${name} signatures verify in GnuPG: detached, cleartext, large`, async () => {
      const signer = ourSide.signer(ourKeys[name] as OurKey);
      for (const content of [MAIL, randomBytes(1_000_000)]) {
        const { signature, micalg } = await signDetached(content, signer, Date.now());
        assert.equal(micalg, 'pgp-sha256');
        const verified = gpg.run(['--verify', gpg.file('sig', signature), gpg.file('mail', content)]);
        assert.equal(verified.status, 0, verified.stderr);
      }
      const cleartext = await signCleartext('Hello  \n- dash\nFrom here\n', signer, Date.now());
      assert.equal(gpg.run(['--verify'], cleartext).status, 0);
    });
  }

  it('hides Bcc recipients: their key IDs are not in the message', async () => {
    const [alice, bob, carol] = ['alice', 'bob', 'carol'].map((name) =>
      gpg.makeKey(`${name}.bcc@example.net`, KEYS['ECDSA P-256'] as string[]),
    );
    const { message } = await encryptOpenPgp({
      content: MAIL,
      recipients: [
        { publicKey: alice as Buffer, hidden: false },
        { publicKey: bob as Buffer, hidden: true },
        { publicKey: carol as Buffer, hidden: true },
      ],
      signer: null,
      atMs: Date.now(),
    });
    const listing = gpg.run(['--list-packets', '--list-only'], message).stdout.toString();
    const keyIds = [...listing.matchAll(/pubkey enc packet:.*keyid ([0-9A-F]{16})/g)].map(
      (match) => match[1],
    );
    assert.equal(keyIds.length, 3);
    assert.equal(keyIds.filter((keyId) => keyId === '0000000000000000').length, 2);
    for (const address of ['bob', 'carol']) {
      const secret = gpg.mustRun(['--export-secret-keys', `${address}.bcc@example.net`]);
      const result = await decryptOpenPgp({ ...ourSide.opening(await ourSide.import(secret)), message });
      assert.equal(result.kind, 'opened');
    }
  });

  it('decrypts what was encrypted to an anonymous recipient', async () => {
    for (const key of Object.values(ourKeys)) {
      const message = gpg.mustRun(['--hidden-recipient', key.fingerprint, '--encrypt'], MAIL);
      assert.equal((await decryptOpenPgp({ ...ourSide.opening(key), message })).kind, 'opened');
    }
  });

  it("decrypts nothing with another user's key", async () => {
    const message = gpg.mustRun(['--recipient', (ourKeys.Ed25519 as OurKey).fingerprint, '--encrypt'], MAIL);
    const result = await decryptOpenPgp({ ...ourSide.opening(ourKeys['RSA-3072'] as OurKey), message });
    assert.equal(result.kind, 'not-opened');
    const [layer] = result.layers;
    assert.ok(layer?.kind === 'encrypted' && layer.outcome === 'no-key');
  });
});
