/** Which keys are imported from a key server. GnuPG creates, extends and revokes them. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { joinParts, splitKeyParts } from '#node/formats/crypto/openpgp/key-parts.ts';
import { findKeys } from '#node/mail/pipeline/classify/find-keys.ts';
import { importKeyUpdates } from '#node/mail/pipeline/classify/import-key-updates.ts';
import type { FoundKeys } from '#node/mail/pipeline/contracts/discovered-keys.ts';
import type { CallMain } from '#node/mail/pipeline/contracts/requests.ts';
import { type GnupgPartner, gnupgPartner } from '#test/support/gateway/gnupg-partner.ts';

const bob = 'bob@partner.example';
let partner: GnupgPartner;
let originalKey: Buffer;
let extendedKey: Buffer;
let revokedKey: Buffer;
let revocation: Buffer;

before(() => {
  partner = gnupgPartner(bob);
  const exportKey = (): Buffer => partner.run(['--export', bob]);
  originalKey = exportKey();
  const revocations = join(partner.folder, 'openpgp-revocs.d');
  const [certificate = ''] = readdirSync(revocations);
  const fingerprint = certificate.replace('.rev', '');
  partner.run(['--quick-set-expire', fingerprint, '5y']);
  extendedKey = exportKey();
  revocation = Buffer.from(
    readFileSync(join(revocations, certificate), 'utf8').replace(/^.*:(?=-----BEGIN)/s, ''),
  );
  partner.run(['--import'], revocation);
  revokedKey = exportKey();
});
after(() => partner?.remove());

/** What is reported to the main thread if the server has `serverKey` and `knownKey` is already imported. */
async function lookUpKeys(
  serverKey: Buffer,
  knownKey: Buffer | null,
  address = bob,
): Promise<FoundKeys['openPgp']> {
  const reported: FoundKeys[] = [];
  const responders: Record<string, (params: never) => unknown> = {
    keySources: () => ({ sources: ['Server'], waitMs: 5000 }),
    queryKeySource: () => ({ kind: 'success', found: { certificates: [], openPgp: [serverKey] } }),
    openPgpSigners: () => ({ keys: [] }),
    partnerKey: () => knownKey,
    recordFoundKeys: (keys: FoundKeys) => {
      reported.push(keys);
      return { availableMethods: [] };
    },
  };
  const callMain = (async (method: string, params: never) =>
    responders[method]!(params)) as unknown as CallMain;
  const message = { spoolId: 'x', messageId: null };
  if (knownKey)
    await importKeyUpdates(
      { fingerprint: readFingerprint(), address, source: 'Server', files: [serverKey] },
      Date.now(),
      callMain,
    );
  else
    assert.equal(
      (await findKeys(new Map([[address, ['openpgp']]]), message, Date.now(), callMain)).mayHaveChanged,
      true,
    );
  return reported.flatMap(({ openPgp }) => openPgp);
}
const readFingerprint = (): string =>
  (readdirSync(join(partner.folder, 'openpgp-revocs.d'))[0] ?? '').replace('.rev', '').toLowerCase();

describe('a key on a server', () => {
  it('is imported for the address that it names, if it is new and usable for encryption', async () => {
    assert.deepEqual(
      (await lookUpKeys(originalKey, null)).map(({ fingerprint }) => fingerprint),
      [readFingerprint()],
    );
    assert.deepEqual(await lookUpKeys(revokedKey, null), []);
    assert.deepEqual(await lookUpKeys(originalKey, null, 'ann@partner.example'), []);
  });

  it('is imported only for the requested address, whatever other user IDs it has', async () => {
    const evil = gnupgPartner('eve@evil.example');
    try {
      evil.run(['--quick-add-uid', 'eve@evil.example', `Bob <${bob}>`]);
      const withBobsUserId = evil.run(['--export', 'eve@evil.example']);
      const [key] = await lookUpKeys(withBobsUserId, null, 'eve@evil.example');
      assert.deepEqual(key?.facts.addresses, ['eve@evil.example']);
      assert.ok(!Buffer.from(key?.facts.publicKey ?? '', 'base64url').includes(bob));
    } finally {
      evil.remove();
    }
  });

  it('does not replace the key in use', async () => {
    const other = gnupgPartner(bob);
    try {
      assert.deepEqual(await lookUpKeys(other.run(['--export', bob]), originalKey), []);
    } finally {
      other.remove();
    }
  });

  it('extends or revokes the known key, and an older copy changes nothing', async () => {
    const [later] = await lookUpKeys(extendedKey, originalKey);
    assert.ok((later?.facts.expiresAt ?? 0) > Date.now() && later?.revoked === false);
    assert.deepEqual(await lookUpKeys(originalKey, extendedKey), []);
    assert.equal((await lookUpKeys(revokedKey, originalKey))[0]?.revoked, true);
  });

  it('revokes the known key even without user IDs, or as a bare signature', async () => {
    for (const serverKey of [joinParts(splitKeyParts(revokedKey).slice(0, 1)), revocation]) {
      const [key] = await lookUpKeys(serverKey, originalKey);
      assert.equal(key?.revoked, true);
      assert.deepEqual(key?.facts.addresses, [bob]);
    }
  });

  it('does not revoke the known key with a signature that the key did not make', async () => {
    const forged = Buffer.from(splitKeyParts(revokedKey)[0]?.signatures[0] ?? []);
    forged.writeUInt8(forged.readUInt8(forged.length - 1) ^ 1, forged.length - 1);
    assert.deepEqual(await lookUpKeys(forged, originalKey), []);
  });
});
