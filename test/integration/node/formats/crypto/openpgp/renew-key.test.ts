/** Our keys after extension or revocation, as GnuPG reads them. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { revokeOpenPgpKey, withExtendedExpiry } from '#node/formats/crypto/openpgp/renew-key.ts';
import { Gnupg } from '#test/support/node/formats/crypto/openpgp/gnupg.ts';
import { OurSide } from '#test/support/node/formats/crypto/openpgp/our-side.ts';

const DAY_MS = 86_400_000;
let ourSide: OurSide;
let gpg: Gnupg;
before(async () => {
  ourSide = await OurSide.start();
  gpg = new Gnupg('gpg');
});
after(async () => {
  gpg.close();
  await ourSide.gateway.stop();
});

/** The validity and expiry of the primary key and its subkeys. */
const listGpgKeys = (address: string) =>
  gpg
    .mustRun(['--with-colons', '--list-keys', address])
    .toString()
    .split('\n')
    .map((line) => line.split(':'))
    .filter(([kind]) => kind === 'pub' || kind === 'sub')
    .map(([, validity, , , , , expires]) => ({
      validity: validity === 'r' || validity === 'e' ? validity : 'good',
      expires,
    }));

describe('our own key', () => {
  for (const algorithm of ['curve25519', 'rsa3072'] as const)
    it(`is extended with all its subkeys, also for holders of the old copy: ${algorithm}`, async () => {
      const address = `${algorithm}@example.org`;
      const key = await ourSide.make(algorithm, address);
      const expiresAtMs = Math.floor(Date.now() / 1000) * 1000 + 500 * DAY_MS;
      gpg.mustRun(['--import'], key.publicKey);
      const extended = await withExtendedExpiry(ourSide.signer(key), expiresAtMs, Date.now() + DAY_MS / 2);
      const tomorrow = ['--faked-system-time', `${Math.floor(Date.now() / 1000) + 86_400}`];
      gpg.mustRun([...tomorrow, '--import'], extended);
      assert.deepEqual(listGpgKeys(address), [
        { validity: 'good', expires: `${expiresAtMs / 1000}` },
        { validity: 'good', expires: `${expiresAtMs / 1000}` },
      ]);
      assert.ok(gpg.mustRun([...tomorrow, '--encrypt', '--recipient', address], 'x').length > 0);
    });

  it('carries its own revocation, with the reason', async () => {
    const key = await ourSide.make('curve25519', 'gone@example.org');
    gpg.mustRun(['--import'], key.publicKey);
    gpg.mustRun(['--import'], await revokeOpenPgpKey(ourSide.signer(key), 'superseded', Date.now()));
    assert.equal(listGpgKeys('gone@example.org')[0]?.validity, 'r');
    const listing = gpg.mustRun(['--with-colons', '--list-sigs', 'gone@example.org']).toString();
    assert.match(listing, /^rev:.*:20x,01/m);
  });
});
