/**
 * A renewed OpenPGP key of ours, as seen by external users (GnuPG and sq) who have the earlier copy.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { foldStream } from '#domain/kernel/decider.ts';
import { type KeyRecord, keyRecordDecider, keyStream } from '#domain/pki/keys/key-record.ts';
import { domainKeysAddress } from '#domain/users/domain-keys.ts';
import { userDecider, userStream } from '#domain/users/user.ts';
import { fingerprintToKeyId, listFingerprints } from '#node/formats/crypto/openpgp/fingerprint.ts';
import { decryptOpenPgp } from '#node/formats/crypto/openpgp/open.ts';
import { signDetached } from '#node/formats/crypto/openpgp/sign.ts';
import { getCompanyCertifier } from '#node/pki/ca/company-key.ts';
import { provisionOpenPgpKey, renewOpenPgpKey } from '#node/pki/ca/openpgp-keys.ts';
import { execute } from '#node/storage/ledger/execute.ts';
import { Gnupg, mustRun } from '#test/support/node/formats/crypto/openpgp/gnupg.ts';
import { meta, type ScratchGateway, scratchGateway } from '#test/support/node/pki/ca/scratch-gateway.ts';

const ALICE = 'alice@example.org';
const DAY_MS = 86_400_000;
let gateway: ScratchGateway;
let gpg: Gnupg;
before(async () => {
  gateway = await scratchGateway();
  gpg = new Gnupg('gpg');
});
after(async () => {
  gpg.close();
  await gateway.stop();
});

const metaNow = () => meta({ atMs: Date.now() });

interface OwnKey {
  readonly keyId: string;
  readonly publicKey: Uint8Array;
}

/** The key that the user signs with and external users encrypt to. */
async function readCurrentKey(address: string): Promise<OwnKey> {
  const user = foldStream(userDecider, await gateway.ports.ledger.readStream(userStream(address)));
  assert.ok(user.status === 'enrolled' && user.openPgp);
  const { keyId } = user.openPgp;
  const key = await readRecord(keyId);
  assert.ok(key.status === 'active');
  return { keyId, publicKey: Buffer.from(key.facts.publicKey, 'base64url') };
}

const readRecord = async (keyId: string): Promise<KeyRecord> =>
  foldStream(keyRecordDecider, await gateway.ports.ledger.readStream(keyStream(keyId)));

async function decrypt(message: Uint8Array, ownKeys: readonly OwnKey[]): Promise<string> {
  const result = await decryptOpenPgp({
    message,
    ownKeys,
    keys: gateway.ports.keys,
    findSigners: async () => [],
    budget: { remainingBytes: 1_000_000 },
    atMs: Date.now(),
  });
  return result.kind === 'opened' ? Buffer.from(result.content).toString() : JSON.stringify(result.layers);
}

/** The key IDs that a message is encrypted to. */
const getRecipients = (message: Uint8Array): string[] =>
  [
    ...gpg
      .run(['--list-packets'], message)
      .stdout.toString()
      .matchAll(/^:pubkey enc packet:.*keyid (\w+)/gm),
  ].map(([, id]) => id ?? '');

/** The `sub` rows of GnuPG's key listing: field 1 is the validity, and field 4 is the key ID. */
const listSubkeyRows = (): string[][] =>
  gpg
    .mustRun(['--with-colons', '--list-keys', ALICE])
    .toString()
    .split('\n')
    .map((line) => line.split(':'))
    .filter(([kind]) => kind === 'sub');

describe('a renewed OpenPGP key', () => {
  it('is the same key with a new subkey, which external users encrypt to once they have the new copy', async () => {
    await provisionOpenPgpKey(gateway.ports, { address: ALICE, name: 'Alice', language: 'en' }, metaNow());
    const former = await readCurrentKey(ALICE);
    gpg.mustRun(['--import'], former.publicKey);
    const encrypt = (text: string): Buffer => gpg.mustRun(['--encrypt', '--recipient', ALICE], text);
    const oldMessage = encrypt('before');

    assert.equal(await renewOpenPgpKey(gateway.ports, [former.keyId], metaNow()), true);
    const renewed = await readCurrentKey(ALICE);
    assert.equal((await readRecord(former.keyId)).status, 'retired');
    const merged = gpg.run(['--import'], renewed.publicKey);
    assert.match(merged.stderr, /1 new subkey|new subkeys: 1/, merged.stderr);
    assert.deepEqual(
      listSubkeyRows().map(([, validity]) => (validity === 'r' ? 'revoked' : 'good')),
      ['revoked', 'good'],
    );
    const newMessage = encrypt('after');
    assert.deepEqual(getRecipients(newMessage), [listSubkeyRows()[1]?.[4]]);
    assert.notDeepEqual(getRecipients(oldMessage), getRecipients(newMessage));

    assert.equal(await decrypt(newMessage, [renewed]), 'after');
    assert.equal(await decrypt(oldMessage, [renewed]), 'before');
    assert.match(await decrypt(newMessage, [former]), /no-key/);

    const copy = gpg.file('renewed.pgp', renewed.publicKey);
    const bySq = mustRun('sq', ['encrypt', '--recipient-cert', copy], 'by sq');
    assert.deepEqual(getRecipients(bySq), getRecipients(newMessage));
    assert.equal(await decrypt(bySq, [renewed]), 'by sq');
  });

  it('is accepted by sq for encryption and for a backdated signature if it belongs to a mail domain', async () => {
    const address = domainKeysAddress('example.org');
    await provisionOpenPgpKey(gateway.ports, { address, name: 'example.org', language: 'en' }, metaNow());
    const former = await readCurrentKey(address);
    const atMs = Date.now() + 400 * DAY_MS;
    await renewOpenPgpKey(gateway.ports, [former.keyId], meta({ atMs }));
    const renewed = await readCurrentKey(address);
    const copy = gpg.file('domain.pgp', renewed.publicKey);
    const output = mustRun('sq', ['inspect', '--certifications', copy]).toString();
    const bySq = mustRun('sq', ['encrypt', '--recipient-cert', copy], 'by sq');
    assert.equal(await decrypt(bySq, [renewed]), 'by sq');

    const company = await getCompanyCertifier(gateway.ports, metaNow());
    const companyId = fingerprintToKeyId(listFingerprints(company?.publicKey ?? new Uint8Array())[0] ?? '');
    assert.match(output, new RegExp(`certifier: .*${companyId}`, 'i'));

    const signer = { ...renewed, keys: gateway.ports.keys };
    const { signature } = await signDetached(Buffer.from('ours'), signer, Date.now());
    const signatureArgs = ['--detached', gpg.file('sig', signature), gpg.file('ours', Buffer.from('ours'))];
    mustRun('sq', ['verify', '--signer-cert', copy, ...signatureArgs]);
  });

  it('is renewed by only one of two gateways, and not if it is revoked', async () => {
    const { keyId } = await readCurrentKey(ALICE);
    const results = await Promise.all([1, 2].map(() => renewOpenPgpKey(gateway.ports, [keyId], metaNow())));
    assert.deepEqual(results.sort(), [false, true]);
    const next = await readCurrentKey(ALICE);
    const revoke = { type: 'RevokeKey', reason: 'compromised', at: Date.now() } as const;
    await execute(gateway.ports.ledger, keyRecordDecider, keyStream(next.keyId), revoke, metaNow());
    assert.equal(await renewOpenPgpKey(gateway.ports, [next.keyId], metaNow()), false);
  });
});
