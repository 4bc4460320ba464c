/**
 * Managing users' OpenPGP keys, with a real log and real keys. GnuPG plays both the external user and the key's owner.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { CertificatesService } from '#node/admin/features/pki/certificates/certificates-service.ts';
import { certificatesService } from '#node/admin/features/pki/certificates/certificates-service.ts';
import type { ImportEntry } from '#node/admin/features/pki/certificates/certificates-types.ts';
import { type RealParts, realParts } from '#test/support/node/admin/server/real-parts.ts';
import { Gnupg } from '#test/support/node/formats/crypto/openpgp/gnupg.ts';

const ALICE = 'alice@example.org';
const PAUL = 'paul@example.org';
let stage: RealParts;
let certificates: CertificatesService;
let partner: Gnupg;
let home: Gnupg;

before(async () => {
  stage = await realParts();
  certificates = certificatesService(stage.parts);
  partner = new Gnupg('gpg');
  home = new Gnupg('gpg');
});
after(async () => {
  partner?.close();
  home?.close();
  await stage?.stop();
});

const publicKey = async (id: string): Promise<Uint8Array> =>
  (await certificates.export({ id, format: 'openpgp-binary' })).bytes;

/** The validity and key ID of each subkey, as the external user's GnuPG sees them. */
const subkeys = (address: string): string[] =>
  partner
    .mustRun(['--with-colons', '--list-keys', address])
    .toString()
    .split('\n')
    .flatMap((line) => (line.startsWith('sub:') ? [line.split(':')[1] === 'r' ? 'revoked' : 'good'] : []));

async function importKey(bytes: Uint8Array): Promise<ImportEntry> {
  const file = { fileName: 'key.asc', bytes, password: '' };
  const { entries } = await certificates.import(file, stage.asActor('anna'));
  assert.equal(entries.length, 1, JSON.stringify(entries));
  return entries[0]!;
}

describe("a user's OpenPGP key", () => {
  it('is renewed by an operator, is still listed as one key, and is recovered with all its private keys', async () => {
    const [id = ''] = await certificates.createKeys(
      { address: ALICE, technology: 'openpgp' },
      stage.asActor('anna'),
    );
    partner.mustRun(['--import'], await publicKey(id));
    await certificates.renewKey({ id }, stage.asActor('anna'));
    partner.mustRun(['--import'], await publicKey(id));
    assert.deepEqual(subkeys(ALICE), ['revoked', 'good']);
    const listed = await certificates.list({
      kind: 'own',
      technology: 'openpgp',
      search: ALICE,
      page: 0,
      pageRows: 10,
    });
    assert.deepEqual(
      listed.rows.map((row) => [row.id, row.usable, row.usage]),
      [[id, true, ['sign', 'encrypt']]],
    );
    const found = await certificates.recoverable({ address: ALICE });
    assert.deepEqual(
      found.map((key) => [key.id, key.state]),
      [[id, 'active']],
    );
    const { bytes } = await certificates.exportPrivate(
      { id, password: 'for the laptop' },
      stage.asActor('anna'),
    );
    const secrets = partner.run(['--list-packets'], bytes).stdout.toString();
    assert.equal(secrets.match(/^:secret sub key packet:/gm)?.length, 2);
  });

  it('has a revocation certificate that GnuPG accepts, and stays in use until the gateway revokes it', async () => {
    const [id = ''] = await certificates.createKeys(
      { address: ALICE, technology: 'openpgp' },
      stage.asActor('anna'),
    );
    const isRevoked = (): boolean =>
      /^pub:r:/m.test(partner.mustRun(['--with-colons', '--list-keys', ALICE]).toString());
    const { bytes } = await certificates.exportRevocation({ id }, stage.asActor('anna', 'for the safe'));
    assert.equal(isRevoked(), false);
    partner.mustRun(['--trust-model', 'pgp', '--import'], bytes);
    assert.equal(isRevoked(), true);
    const detail = await certificates.get(id);
    assert.equal(detail?.usable, true);
    assert.equal(detail?.history[0]?.kind, 'RevocationExported');
    await certificates.revoke({ id, reason: 'keyCompromise' }, stage.asActor('anna'));
    assert.equal((await certificates.get(id))?.revoked, true);
    await assert.rejects(certificates.renewKey({ id }, stage.asActor('anna')), /revoked/);
  });
});

describe('an OpenPGP key that its owner also keeps elsewhere', () => {
  it('can be imported again with a subkey that was added there', async () => {
    home.makeKey(PAUL, [
      'Key-Type: EDDSA',
      'Key-Curve: ed25519',
      'Subkey-Type: ECDH',
      'Subkey-Curve: cv25519',
    ]);
    const secret = (): Buffer => home.mustRun(['--export-secret-keys', PAUL]);
    const first = await importKey(secret());
    assert.equal(first.outcome, 'imported');
    assert.equal((await importKey(secret())).outcome, 'already-known');
    const [, fingerprint = ''] = (first.id ?? '').split('/');
    home.mustRun(['--quick-add-key', fingerprint, 'cv25519', 'encr']);
    const part = await importKey(home.mustRun(['--export-secret-subkeys', PAUL]));
    assert.match(part.note, /gpg --export-secret-keys/);
    assert.equal((await importKey(secret())).outcome, 'imported');
    partner.mustRun(['--import'], await publicKey(first.id ?? ''));
    assert.equal(subkeys(PAUL).length, 2);
    const mail = partner.mustRun(['--encrypt', '--recipient', PAUL], 'x');
    assert.equal(home.mustRun(['--decrypt'], mail).toString(), 'x');
  });

  it('can be renewed only where its primary private key is', async () => {
    const address = 'olga@example.org';
    home.makeKey(address, [
      'Key-Type: EDDSA',
      'Key-Curve: ed25519',
      'Subkey-Type: ECDH',
      'Subkey-Curve: cv25519',
    ]);
    const { id } = await importKey(home.mustRun(['--export-secret-subkeys', address]));
    assert.ok(id);
    await assert.rejects(certificates.renewKey({ id }, stage.asActor('anna')), /kept elsewhere/);
    await assert.rejects(certificates.exportRevocation({ id }, stage.asActor('anna')), /kept elsewhere/);
  });
});
