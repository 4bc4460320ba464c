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
const CAROL = 'carol@example.org'; // A user without personal keys.
const domain = 'example.org';
let gateway: RealParts;
let domainKeys: DomainKeysService;

before(async () => {
  gateway = await realParts();
  domainKeys = domainKeysService(gateway.parts);
});
after(() => gateway?.stop());

const listKeyIdsInUse = async (): Promise<string[]> =>
  (await domainKeys.list()).domains.flatMap(({ keys }) => keys.map(({ id }) => id));

/** How many certificates and OpenPGP keys decrypt Carol's mail. */
const countDecryptionKeys = () => {
  const { models } = gateway.parts;
  return {
    smime: listDecryptionCertificates(models, CAROL).length,
    openPgp: listDecryptionOpenPgpKeys(models, CAROL).length,
  };
};

describe('the keys of a mail domain', () => {
  it('are one certificate and one OpenPGP key, certified by the company key', async () => {
    assert.deepEqual(await domainKeys.list(), { company: null, domains: [{ domain, keys: [] }] });
    const renewed = [
      ...(await domainKeys.renew({ domain, technology: 'smime' }, gateway.asActor('cli'))),
      ...(await domainKeys.renew({ domain, technology: 'openpgp' }, gateway.asActor('cli'))),
    ];
    assert.equal(renewed.length, 2);
    assert.deepEqual(await listKeyIdsInUse(), renewed);
    assert.equal((await domainKeys.list()).company?.endsAtMs, null);
    assert.deepEqual(countDecryptionKeys(), { smime: 1, openPgp: 1 });
  });

  it('can be replaced by an operator, and the old ones still decrypt', async () => {
    const [certificate, key] = await listKeyIdsInUse();
    gateway.advance(DAY_MS);
    await domainKeys.renew({ domain, technology: 'smime' }, gateway.asActor('cli'));
    await domainKeys.renew({ domain, technology: 'openpgp' }, gateway.asActor('cli'));
    const replaced = await listKeyIdsInUse();
    assert.notEqual(replaced[0], certificate);
    assert.deepEqual(replaced.slice(1), [key], 'the OpenPGP key keeps its fingerprint');
    assert.deepEqual(countDecryptionKeys(), { smime: 2, openPgp: 1 });
  });

  it('are renewed automatically in the last month before the certificate expires', async () => {
    const { parts } = gateway;
    const renew = () =>
      renewUserCertificates(parts, parts.ca, parts.models, gateway.asActor('cli'), assert.fail);
    assert.equal(await renew(), 0);
    gateway.advance(710 * DAY_MS);
    const before = await listKeyIdsInUse();
    assert.equal(await renew(), 1);
    await awaitReadModels(parts);
    assert.notDeepEqual(await listKeyIdsInUse(), before);
    assert.deepEqual(countDecryptionKeys(), { smime: 3, openPgp: 1 });
  });

  it("stop signing when retired, but still decrypt, and are found when recovering a former user's keys", async () => {
    const { models, nowMs } = gateway.parts;
    const signing = { models, nowMs, provision: async () => {} };
    const certificates = certificatesService(gateway.parts);
    const dora = 'dora@example.org';
    // The way domain keys were created before they had their own page.
    for (const id of await listKeyIdsInUse())
      await certificates.assign({ id, to: domain }, gateway.asActor('cli'));
    for (const technology of ['smime', 'openpgp'] as const)
      await certificates.createKeys({ address: dora, technology }, gateway.asActor('cli'));
    const countDomainKeysSent = async () => {
      const keys = await collectKeysToSend(signing, dora, ['smime', 'openpgp']);
      const names = keys.certificates.map((der) => readCertificate(der)).flatMap(certificateAddresses);
      const ofDomain = names.filter((name) => name === domainKeysAddress(domain));
      return { smime: ofDomain.length, openPgp: keys.openPgp.filter(({ owner }) => owner === domain).length };
    };
    assert.deepEqual(await countDomainKeysSent(), { smime: 1, openPgp: 1 });
    const current = await listKeyIdsInUse();
    const listAssignedIds = async () => (await domainKeys.list()).domains[0]?.assigned?.map(({ id }) => id);
    assert.equal(await listAssignedIds(), undefined);
    await domainKeys.retire({ domain }, gateway.asActor('cli'));
    assert.deepEqual(await listAssignedIds(), current);
    assert.deepEqual(await countDomainKeysSent(), { smime: 0, openPgp: 0 });
    assert.deepEqual(await listKeyIdsInUse(), []);
    for (const method of ['smime', 'openpgp'] as const) {
      const keys = await resolveSigningKeys(signing, { address: CAROL, method, signAs: 'domain' });
      assert.equal(keys[method], null);
    }
    assert.deepEqual(countDecryptionKeys(), { smime: 3, openPgp: 1 });
    assert.equal((await certificatesService(gateway.parts).recoverable({ address: CAROL })).length, 4);
  });
});
