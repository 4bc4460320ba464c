/**
 * The company key and its certifications, with a real event log and a real `keys` process, checked by GnuPG.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { foldStream } from '#domain/kernel/decider.ts';
import { COMPANY_KEY_STREAM, companyKeyDecider } from '#domain/pki/keys/company-key.ts';
import { keyRecordDecider, keyStream } from '#domain/pki/keys/key-record.ts';
import { userDecider } from '#domain/users/user.ts';
import { getCompanyCertifier } from '#node/pki/ca/company-key.ts';
import { provisionOpenPgpKey } from '#node/pki/ca/openpgp-keys.ts';
import { renewOpenPgpKeys } from '#node/pki/ca/renewal.ts';
import { execute } from '#node/storage/ledger/execute.ts';
import { ReadModels } from '#projections/read-models.ts';
import { Gnupg } from '#test/support/node/formats/crypto/openpgp/gnupg.ts';
import { meta, type ScratchGateway, scratchGateway } from '#test/support/node/pki/ca/scratch-gateway.ts';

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
const readKey = async (fingerprint: string): Promise<Uint8Array> => {
  for (const { stream } of await gateway.events()) {
    const key = foldStream(
      keyRecordDecider,
      stream.startsWith('key/') ? await gateway.ports.ledger.readStream(stream) : [],
    );
    if (key.status === 'active' && key.facts.fingerprint === fingerprint)
      return Buffer.from(key.facts.publicKey, 'base64url');
  }
  throw new Error('no such key');
};
const readCompanyKeyId = async () =>
  foldStream(companyKeyDecider, await gateway.ports.ledger.readStream(COMPANY_KEY_STREAM));

async function provisionKey(address: string): Promise<Uint8Array> {
  const done = await provisionOpenPgpKey(
    gateway.ports,
    { address, name: 'Somebody', language: 'en' },
    metaNow(),
  );
  assert.equal(done.kind, 'done');
  return readKey(done.kind === 'done' ? done.fingerprint : '');
}

describe('the company key', () => {
  it('is created once, despite concurrent requests', async () => {
    const certifiers = await Promise.all([1, 2, 3].map(() => getCompanyCertifier(gateway.ports, metaNow())));
    assert.equal(new Set(certifiers.map((certifier) => certifier?.keyId)).size, 1);
    assert.equal(certifiers[0]?.keyId, await readCompanyKeyId());
  });

  it("certifies users' keys when they are created", async () => {
    gpg.mustRun(['--import'], (await getCompanyCertifier(gateway.ports, metaNow()))!.publicKey);
    gpg.mustRun(['--import'], await provisionKey('alice@example.org'));
    const output = gpg.mustRun(['--check-sigs', 'alice@example.org']).toString();
    assert.match(output, /sig!\s+[0-9A-F]{16}\s+\S+\s+\S+ \(certifies keys\)/);
  });

  it('certifies a key again when its expiry is extended, and the fingerprint stays the same', async () => {
    const request = { address: 'carol@example.org', name: 'Carol', language: 'en' } as const;
    const original = await provisionOpenPgpKey(gateway.ports, request, metaNow());
    const atMs = Date.now() + 710 * 86_400_000; // Three weeks before it expires.
    const extended = await provisionOpenPgpKey(gateway.ports, request, meta({ atMs }));
    assert.deepEqual(extended, original);
    const key = await readKey(extended.kind === 'done' ? extended.fingerprint : '');
    const laterTimeArgs = ['--faked-system-time', `${Math.floor(atMs / 1000) + 600 * 86_400}`];
    gpg.mustRun([...laterTimeArgs, '--import'], key);
    assert.match(
      gpg.mustRun([...laterTimeArgs, '--check-sigs', 'carol@example.org']).toString(),
      /\(certifies keys\)/,
    );
    assert.ok(
      gpg.mustRun([...laterTimeArgs, '--encrypt', '--recipient', 'carol@example.org'], 'x').length > 0,
    );
    const events = await gateway.ports.ledger.readStream('person/carol@example.org');
    await provisionOpenPgpKey(gateway.ports, request, meta({ atMs }));
    assert.equal((await gateway.ports.ledger.readStream('person/carol@example.org')).length, events.length);
  });
});

describe('the background renewal of OpenPGP keys', () => {
  it('extends a key only when it is about to expire', async () => {
    const models = new ReadModels();
    for (const event of await gateway.events()) models.apply(event);
    const atMs = Date.now() + 710 * 86_400_000;
    assert.equal(await renewOpenPgpKeys(models, gateway.ports, metaNow(), assert.fail), 0);
    assert.equal(await renewOpenPgpKeys(models, gateway.ports, meta({ atMs }), assert.fail), 1);
    const events = await gateway.ports.ledger.readStream('person/alice@example.org');
    const state = foldStream(userDecider, events);
    assert.ok(state.status === 'enrolled' && (state.openPgp?.notAfter ?? 0) > atMs + 700 * 86_400_000);
  });

  it('renews the other keys if one key cannot be renewed', async () => {
    for (const name of ['xena', 'yves']) await provisionKey(`${name}@example.org`);
    const models = new ReadModels();
    for (const event of await gateway.events()) models.apply(event);
    const { ports } = gateway;
    const damagedKeyId = models.users.findEnrolled('xena@example.org')?.openPgp?.keyId;
    const extendOpenPgp: typeof ports.keys.extendOpenPgp = async (request) => {
      if (request.keyId === damagedKeyId) throw new Error('its secret is damaged');
      return ports.keys.extendOpenPgp(request);
    };
    const failures: string[] = [];
    const renewedCount = await renewOpenPgpKeys(
      models,
      { ...ports, keys: { ...ports.keys, extendOpenPgp } },
      meta({ atMs: Date.now() + 400 * 86_400_000 }),
      (address, reason) => failures.push(`${address}: ${reason}`),
    );
    assert.deepEqual(failures, ['xena@example.org: its secret is damaged']);
    assert.ok(renewedCount > 0);
    const yves = foldStream(userDecider, await ports.ledger.readStream('person/yves@example.org'));
    assert.notEqual(
      yves.status === 'enrolled' && yves.openPgp?.keyId,
      models.users.findEnrolled('yves@example.org')?.openPgp?.keyId,
    );
  });
});

describe('a revoked company key', () => {
  it('gets a successor when the next user key is created', async () => {
    const first = (await readCompanyKeyId())!;
    const revoke = { type: 'RevokeKey', reason: 'compromised', at: Date.now() } as const;
    await execute(gateway.ports.ledger, keyRecordDecider, keyStream(first), revoke, metaNow());
    await provisionKey('bob@example.org');
    assert.notEqual(await readCompanyKeyId(), first);
  });
});
