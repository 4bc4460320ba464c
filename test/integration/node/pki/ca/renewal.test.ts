/**
 * Certificates are renewed before they expire, even for users who send no mail. Withdrawn and still valid ones are left
 * alone.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { userDecider, userStream } from '#domain/users/user.ts';
import { createCertificateAuthority } from '#node/pki/ca/certificate-authority.ts';
import { startCertificateJobs } from '#node/pki/ca/certificate-jobs.ts';
import { findIssuingCa, readCa } from '#node/pki/ca/own-ca.ts';
import { renewIntermediateCas, renewUserCertificates } from '#node/pki/ca/renewal.ts';
import { execute } from '#node/storage/ledger/execute.ts';
import { ReadModels } from '#projections/read-models.ts';
import { until } from '#test/support/gateway/until.ts';
import {
  AT,
  meta,
  type ScratchGateway,
  SETTINGS,
  scratchGateway,
} from '#test/support/node/pki/ca/scratch-gateway.ts';

const DAY_MS = 86_400_000;
const models = new ReadModels();
let gateway: ScratchGateway;

const ca = () => createCertificateAuthority(gateway.ports, SETTINGS);
async function catchUp(): Promise<void> {
  for (const event of await gateway.events()) if (event.position > models.position) models.apply(event);
}

before(async () => {
  gateway = await scratchGateway();
  await ca().ensure(meta());
  for (const name of ['reader', 'left']) await ca().enrol({ address: `${name}@example.org`, name }, meta());
  await ca().enrol({ address: 'new@example.org', name: '' }, meta({ atMs: AT + 600 * DAY_MS }));
  const stream = userStream('left@example.org');
  await execute(gateway.ports.ledger, userDecider, stream, { type: 'RemoveUser', at: AT }, meta());
  await catchUp();
});
after(() => gateway?.stop());

describe('background renewal', () => {
  it('replaces an expired CRL as soon as the cluster has a leader again', async (t) => {
    const nowMs = AT + 610 * DAY_MS;
    const leaderAnswers = [false];
    const stop = startCertificateJobs({
      ports: gateway.ports,
      certificateAuthority: ca(),
      models,
      node: 'gateway-1',
      nowMs: () => nowMs,
      isLeader: async () => leaderAnswers.shift() ?? true,
      log: { warn: assert.fail, error: assert.fail },
    });
    t.after(stop);
    const isCurrent = async () => (await findIssuingCa(gateway.ports, 'people')).state.crl.nextUpdate > nowMs;
    assert.equal(await isCurrent(), false);
    await until(isCurrent, 60_000, () => 'the CRL is still expired');
  });

  it('issues a new certificate a month before expiry, and keeps the old key for decryption', async () => {
    const renew = (day: number) =>
      renewUserCertificates(
        gateway.ports,
        ca(),
        models,
        meta({ atMs: AT + day * DAY_MS }),
        (address, reason) => assert.fail(address + reason),
      );
    const old = models.users.findEnrolled('reader@example.org')!.smime!;
    assert.equal(await renew(690), 0);
    assert.equal(await renew(710), 1);
    await catchUp();
    assert.equal(await renew(710), 0);
    const next = models.users.findEnrolled('reader@example.org')!.smime!;
    assert.ok(next.notAfter > AT + 1400 * DAY_MS);
    assert.equal(models.ownKeys.get(old.encryption.keyId)?.status, 'retired');
  });

  it('creates the next CA before certificate lifetimes would be shortened', async () => {
    const renew = (day: number) =>
      renewIntermediateCas(gateway.ports, ca(), meta({ atMs: AT + day * DAY_MS }));
    assert.deepEqual(await renew(2_700), []);
    assert.deepEqual(await renew(2_900), ['people', 'servers']);
    assert.equal((await findIssuingCa(gateway.ports, 'people'))?.facts.authorityId, 'people-2');
    assert.deepEqual(await renew(2_900), []);
  });

  it('issues new certificates to users whose CA was revoked', async () => {
    const metaYearsLater = (): ReturnType<typeof meta> => meta({ atMs: AT + 2_900 * DAY_MS });
    await ca().enrol({ address: 'reader@example.org', name: '' }, metaYearsLater());
    await ca().createIssuingCa('people', metaYearsLater());
    const renew = () =>
      renewUserCertificates(gateway.ports, ca(), models, meta({ atMs: AT + 2_901 * DAY_MS }), assert.fail);
    await catchUp();
    const renewedBeforeRevocation = await renew(); // Users whose certificates have expired meanwhile.
    await catchUp();
    const revoked = (await readCa(gateway.ports, 'people-2'))!.facts.sha256;
    await ca().revoke(revoked, 'cACompromise', meta({ atMs: AT + 2_901 * DAY_MS }));
    await catchUp();
    assert.equal(renewedBeforeRevocation, 1);
    assert.equal(await renew(), 1);
    await catchUp();
    assert.equal(await renew(), 0);
  });
});
