/**
 * Domain keys over the years: renewed automatically or by an operator, and retired. All of them continue to decrypt.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { domainKeysAddress } from '#domain/users/domain-keys.ts';
import { certificatesService } from '#node/admin/features/pki/certificates/certificates-service.ts';
import type { DomainKeysService } from '#node/admin/features/pki/domain-keys/domain-keys-service.ts';
import { domainKeysService } from '#node/admin/features/pki/domain-keys/domain-keys-service.ts';
import { awaitReadModels } from '#node/admin/server/api/service-deps.ts';
import { readCertificate } from '#node/formats/crypto/x509/certificate.ts';
import { certificateAddresses } from '#node/formats/crypto/x509/mail-usage.ts';
import { renewUserCertificates } from '#node/pki/ca/renewal.ts';
import { collectKeysToSend } from '#node/pki/keyring/keys-to-send.ts';
import { listDecryptionCertificates, listDecryptionOpenPgpKeys } from '#node/pki/keyring/own-keys.ts';
import { resolveSigningKeys } from '#node/pki/keyring/signing-keys.ts';
import { type RealParts, realParts } from '#test/support/node/admin/server/real-parts.ts';

const DAY_MS = 86_400_000;
const CAROL = 'carol@example.org'; // She has no keys.
const domain = 'example.org';
let stage: RealParts;
let domainKeys: DomainKeysService;

before(async () => {
  stage = await realParts();
  domainKeys = domainKeysService(stage.parts);
});
after(() => stage?.stop());

const inUse = async (): Promise<string[]> =>
  (await domainKeys.list()).domains.flatMap(({ keys }) => keys.map(({ id }) => id));

/** How many certificates and OpenPGP keys decrypt her mail. */
const countDecryptionKeys = (): [number, number] => {
  const { models } = stage.parts;
  return [listDecryptionCertificates(models, CAROL).length, listDecryptionOpenPgpKeys(models, CAROL).length];
};

describe('the keys of a mail domain', () => {
  it('are one certificate and one OpenPGP key, certified by the company key', async () => {
    assert.deepEqual(await domainKeys.list(), { company: null, domains: [{ domain, keys: [] }] });
    const renewed = [
      ...(await domainKeys.renew({ domain, technology: 'smime' }, stage.asActor('cli'))),
      ...(await domainKeys.renew({ domain, technology: 'openpgp' }, stage.asActor('cli'))),
    ];
    assert.equal(renewed.length, 2);
    assert.deepEqual(await inUse(), renewed);
    assert.equal((await domainKeys.list()).company?.endsAtMs, null);
    assert.deepEqual(countDecryptionKeys(), [1, 1]);
  });

  it('can be replaced by an operator, and the old ones still decrypt', async () => {
    const [certificate, key] = await inUse();
    stage.advance(DAY_MS);
    await domainKeys.renew({ domain, technology: 'smime' }, stage.asActor('cli'));
    await domainKeys.renew({ domain, technology: 'openpgp' }, stage.asActor('cli'));
    const now = await inUse();
    assert.notEqual(now[0], certificate);
    assert.deepEqual(now.slice(1), [key], 'partners know the OpenPGP key as before');
    assert.deepEqual(countDecryptionKeys(), [2, 1]);
  });

  it('are renewed automatically in the last month before the certificate expires', async () => {
    const { parts } = stage;
    const renew = () =>
      renewUserCertificates(parts, parts.ca, parts.models, stage.asActor('cli'), assert.fail);
    assert.equal(await renew(), 0);
    stage.advance(710 * DAY_MS);
    const before = await inUse();
    assert.equal(await renew(), 1);
    await awaitReadModels(parts);
    assert.notDeepEqual(await inUse(), before);
    assert.deepEqual(countDecryptionKeys(), [3, 1]);
  });

  it("stop signing when retired, but still decrypt, and are found when recovering a former user's keys", async () => {
    const { models, nowMs } = stage.parts;
    const signing = { models, nowMs, provision: async () => {} };
    const certificates = certificatesService(stage.parts);
    const dora = 'dora@example.org';
    // The way domain keys were created before they had their own page.
    for (const id of await inUse()) await certificates.assign({ id, to: domain }, stage.asActor('cli'));
    for (const technology of ['smime', 'openpgp'] as const)
      await certificates.createKeys({ address: dora, technology }, stage.asActor('cli'));
    const sent = async (): Promise<number[]> => {
      const keys = await collectKeysToSend(signing, dora, ['smime', 'openpgp']);
      const names = keys.certificates.map((der) => readCertificate(der)).flatMap(certificateAddresses);
      const ofDomain = names.filter((name) => name === domainKeysAddress(domain));
      return [ofDomain.length, keys.openPgp.filter(({ owner }) => owner === domain).length];
    };
    assert.deepEqual(await sent(), [1, 1]);
    const current = await inUse();
    const listAssignedIds = async () => (await domainKeys.list()).domains[0]?.assigned?.map(({ id }) => id);
    assert.equal(await listAssignedIds(), undefined);
    await domainKeys.retire({ domain }, stage.asActor('cli'));
    assert.deepEqual(await listAssignedIds(), current);
    assert.deepEqual(await sent(), [0, 0]);
    assert.deepEqual(await inUse(), []);
    for (const method of ['smime', 'openpgp'] as const) {
      const keys = await resolveSigningKeys(signing, { address: CAROL, method, signAs: 'domain' });
      assert.equal(keys[method], null);
    }
    assert.deepEqual(countDecryptionKeys(), [3, 1]);
    assert.equal((await certificatesService(stage.parts).recoverable({ address: CAROL })).length, 4);
  });
});
