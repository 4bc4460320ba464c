/** Unusual real-world OpenPGP keys: what is imported, and what the report says about unusable ones. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { generateKey } from 'openpgp';
import type { CertificatesService } from '#node/admin/features/pki/certificates/certificates-service.ts';
import { certificatesService } from '#node/admin/features/pki/certificates/certificates-service.ts';
import type { ImportEntry } from '#node/admin/features/pki/certificates/certificates-types.ts';
import { type RealParts, realParts } from '#test/support/node/admin/server/real-parts.ts';
import { Gnupg } from '#test/support/node/formats/crypto/openpgp/gnupg.ts';

const DAY_MS = 86_400_000;
const SIGNING_KEY = ['Key-Type: EDDSA', 'Key-Curve: ed25519', 'Key-Usage: sign'];
const ENCRYPTION_SUBKEY = ['Subkey-Type: ECDH', 'Subkey-Curve: cv25519'];
let gateway: RealParts;
let certificates: CertificatesService;
let gpg: Gnupg;

before(async () => {
  gateway = await realParts();
  certificates = certificatesService(gateway.parts);
  gpg = new Gnupg('gpg');
});
after(async () => {
  gpg?.close();
  await gateway?.stop();
});

async function importKeys(bytes: Uint8Array): Promise<readonly ImportEntry[]> {
  const file = { fileName: 'keys.asc', bytes, password: '' };
  return (await certificates.import(file, gateway.asActor('anna'))).entries;
}

async function importOne(bytes: Uint8Array): Promise<ImportEntry> {
  const entries = await importKeys(bytes);
  assert.equal(entries.length, 1, JSON.stringify(entries));
  return entries[0]!;
}

const getFingerprint = (address: string): string =>
  /^fpr:+(\w+):/m.exec(gpg.mustRun(['--with-colons', '--list-keys', address]).toString())?.[1] ?? '';

describe('an import accepts', () => {
  it('a key ring with fifty keys', async () => {
    const ring: Uint8Array[] = [];
    for (let i = 0; i < 50; i++) {
      const userIDs = [{ email: `p${i}@ring.example` }];
      const { publicKey } = await generateKey({ type: 'ecc', userIDs, format: 'object' });
      ring.push(publicKey.write());
    }
    const entries = await importKeys(Buffer.concat(ring));
    assert.deepEqual(
      new Set(entries.map(({ outcome, note }) => `${outcome} ${note}`)),
      new Set(['imported ']),
    );
    assert.equal(new Set(entries.map(({ id }) => id)).size, 50);
  });

  it('a key, leaving out its revoked user ID', async () => {
    const address = 'kim@now.example';
    gpg.makeKey(address, [...SIGNING_KEY, ...ENCRYPTION_SUBKEY]);
    const former = 'Kim <kim@before.example>';
    gpg.mustRun(['--quick-add-uid', address, former]);
    gpg.mustRun(['--quick-revoke-uid', address, former]);
    const { outcome, note, about } = await importOne(gpg.mustRun(['--export', address]));
    assert.equal(outcome, 'imported');
    assert.equal(note, '');
    assert.deepEqual(about?.addresses, [address]);
  });

  it('a version 6 key, external or internal', async () => {
    for (const address of ['six@partner.example', 'six@example.org']) {
      const { privateKey } = await generateKey({
        type: 'curve25519',
        userIDs: [{ email: address }],
        format: 'object',
        config: { v6Keys: true, aeadProtect: true },
      });
      const isOurs = address.endsWith('example.org');
      const entry = await importOne((isOurs ? privateKey : privateKey.toPublic()).write());
      assert.equal(entry.outcome, 'imported', address);
      assert.equal(entry.note, '', address);
      assert.equal((await certificates.get(entry.id ?? ''))?.usable, true, address);
    }
  });
});

describe('an import reports', () => {
  it('when the last encryption subkey expired, and uses another one if there is any', async () => {
    const address = 'ed@ended.example';
    const nineDaysAgo = ['--faked-system-time', `${Math.floor((Date.now() - 9 * DAY_MS) / 1000)}!`];
    const backdatedGpg = new Gnupg('gpg');
    try {
      backdatedGpg.mustRun([...nineDaysAgo, '--quick-gen-key', address, 'ed25519', 'sign', '0']);
      const id =
        /^fpr:+(\w+):/m.exec(backdatedGpg.mustRun(['--with-colons', '--list-keys']).toString())?.[1] ?? '';
      backdatedGpg.mustRun([...nineDaysAgo, '--quick-add-key', id, 'cv25519', 'encr', '2d']);
      const expired = await importOne(backdatedGpg.mustRun(['--export', address]));
      const day = new Date(Date.now() - 7 * DAY_MS).toISOString().slice(0, 10);
      assert.match(expired.note, new RegExp(`key for encryption expired on ${day}`));
      backdatedGpg.mustRun(['--quick-add-key', id, 'cv25519', 'encr']);
      const renewed = await importOne(backdatedGpg.mustRun(['--export', address]));
      assert.equal(renewed.outcome, 'imported');
      assert.equal(renewed.note, '');
    } finally {
      backdatedGpg.close();
    }
  });

  it('that a key with only an authentication subkey cannot be used for encryption', async () => {
    const address = 'ssh@auth.example';
    gpg.makeKey(address, SIGNING_KEY);
    gpg.mustRun(['--quick-add-key', getFingerprint(address), 'ed25519', 'auth']);
    const { outcome, note } = await importOne(gpg.mustRun(['--export', address]));
    assert.equal(outcome, 'imported');
    assert.match(note, /but not for encryption. It has no valid key for encryption/);
  });

  it('that the primary private key is not in the file', async () => {
    const address = 'off@example.org';
    gpg.makeKey(address, [...SIGNING_KEY, ...ENCRYPTION_SUBKEY]);
    const { outcome, note } = await importOne(gpg.mustRun(['--export-secret-subkeys', address]));
    assert.equal(outcome, 'imported');
    assert.match(note, /can decrypt but not sign. Its private key for signatures is not in the file/);
  });
});
