/** Our key certifications, checked by GnuPG. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { type Certification, certifyKey } from '#node/formats/crypto/openpgp/certify-key.ts';
import { splitKeyParts } from '#node/formats/crypto/openpgp/key-parts.ts';
import { packet, TAG } from '#node/formats/crypto/openpgp/packets.ts';
import { Gnupg } from '#test/support/node/formats/crypto/openpgp/gnupg.ts';
import { type OurKey, OurSide } from '#test/support/node/formats/crypto/openpgp/our-side.ts';

let ourSide: OurSide;
let gpg: Gnupg;
let company: OurKey;
before(async () => {
  ourSide = await OurSide.start();
  gpg = new Gnupg('gpg');
  company = await ourSide.make('curve25519', 'keys@example.org');
  gpg.mustRun(['--import'], company.publicKey);
});
after(async () => {
  gpg.close();
  await ourSide.gateway.stop();
});

const certify = (publicKey: Uint8Array, certification: Certification): Promise<Uint8Array> =>
  certifyKey(publicKey, ourSide.signer(company), certification, Date.now());

/** The `--check-sigs` lines for third-party signatures on user IDs: type, validity and class. */
function importAndList(publicKey: Uint8Array, address: string, options: readonly string[] = []): string[] {
  gpg.run(['--delete-keys', address]);
  gpg.mustRun([...options, '--import'], publicKey);
  const lines = gpg.mustRun(['--with-colons', '--check-sigs', address]).toString().split('\n');
  return lines
    .map((line) => line.split(':'))
    .filter(
      ([kind, , , , issuer]) =>
        /^(sig|rev)$/.test(kind!) && company.fingerprint.endsWith(issuer!.toLowerCase()),
    )
    .map(([kind, validity, , , , , , , , , type]) => `${kind} ${validity} ${type}`);
}

describe('a key that we certify', () => {
  for (const algorithm of ['curve25519', 'rsa3072'] as const)
    it(`has a certification that GnuPG verifies: ${algorithm}`, async () => {
      const alice = await ourSide.make(algorithm);
      assert.deepEqual(importAndList(await certify(alice.publicKey, 'public'), 'alice@example.org'), [
        'sig ! 10x',
      ]);
    });

  it('has a local certification that GnuPG imports only on request, and that can be made public and then revoked', async () => {
    const { publicKey } = await ourSide.make('curve25519', 'bob@example.org');
    const local = await certify(publicKey, 'local');
    const keepLocal = ['--import-options', 'import-local-sigs'];
    assert.deepEqual(importAndList(local, 'bob@example.org'), []);
    assert.deepEqual(importAndList(local, 'bob@example.org', keepLocal), ['sig ! 10l']);
    const exportable = await certify(local, 'public');
    assert.deepEqual(importAndList(exportable, 'bob@example.org', keepLocal), ['sig ! 10x']);
    assert.deepEqual(importAndList(await certify(exportable, 'withdrawn'), 'bob@example.org'), ['rev ! 30x']);
  });

  it('is certified only for its own valid user IDs', async () => {
    gpg.makeKey('carol@example.org', ['Key-Type: EDDSA', 'Key-Curve: ed25519']);
    gpg.mustRun(['--quick-add-uid', 'carol@example.org', 'Carol <old@example.org>']);
    gpg.mustRun(['--quick-revoke-uid', 'carol@example.org', 'Carol <old@example.org>']);
    const key = gpg.mustRun(['--export', 'carol@example.org']);
    const foreign = [packet(TAG.userId, Buffer.from('Eve <eve@example.org>'))];
    const certified = await certify(Buffer.concat([key, ...foreign]), 'public');
    const counts = splitKeyParts(certified).map(({ tag, signatures }) => ({
      tag,
      signatureCount: signatures.length,
    }));
    const [onKey, onValidId, onRevokedId] = splitKeyParts(key).map(({ signatures }) => signatures.length);
    assert.deepEqual(counts, [
      { tag: TAG.publicKey, signatureCount: onKey },
      { tag: TAG.userId, signatureCount: onValidId + 1 },
      { tag: TAG.userId, signatureCount: onRevokedId },
      { tag: TAG.userId, signatureCount: 0 },
    ]);
  });

  it('is not certified if our certifying key has expired', async () => {
    const { publicKey } = await ourSide.make('curve25519');
    const nextWeek = Date.now() + 7 * 86_400_000;
    const late = certifyKey(publicKey, ourSide.signer(company), 'public', nextWeek);
    await assert.rejects(late, { code: 'signing-key-unusable' });
  });
});
