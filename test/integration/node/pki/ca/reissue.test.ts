/**
 * Bulk reissue: in stages, continued on another gateway after a restart, with the old certificates revoked at the end.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { foldStream } from '#domain/kernel/decider.ts';
import { REISSUE_STREAM, type ReissuePlan, reissueDecider } from '#domain/pki/certificates/reissue.ts';
import { readCrl } from '#node/formats/crypto/x509/crl.ts';
import { createCertificateAuthority } from '#node/pki/ca/certificate-authority.ts';
import { issuedAt } from '#node/pki/ca/key-status.ts';
import { latestCrl, readCa } from '#node/pki/ca/own-ca.ts';
import { createReissueStep } from '#node/pki/ca/reissue-job.ts';
import { execute } from '#node/storage/ledger/execute.ts';
import { ReadModels } from '#projections/read-models.ts';
import { usersToReissue } from '#projections/reissue-work.ts';
import { listedUsers } from '#test/support/node/pki/ca/enrolling-gateway.ts';
import {
  AT,
  meta,
  type ScratchGateway,
  SETTINGS,
  scratchGateway,
} from '#test/support/node/pki/ca/scratch-gateway.ts';

const HOUR_MS = 3_600_000;
const USER_COUNT = 12;
const models = new ReadModels();
let gateway: ScratchGateway;
let nowMs = AT;

const ca = () => createCertificateAuthority(gateway.ports, SETTINGS);

async function catchUp(): Promise<void> {
  for (const event of await gateway.events()) if (event.position > models.position) models.apply(event);
}

/** Like a gateway that has just started. */
function freshStep() {
  const { ledger } = gateway.ports;
  const head = async () => ({ position: BigInt((await gateway.events()).length), hash: new Uint8Array(32) });
  return createReissueStep({
    ca: gateway.ports,
    ledger: { ...ledger, head } as Parameters<typeof createReissueStep>[0]['ledger'],
    certificateAuthority: ca(),
    models,
    external: {
      ports: {
        ...gateway.ports,
        models,
        directory: listedUsers(models),
        waitForModels: catchUp,
        nowMs: () => nowMs,
        fetch: { exchange: () => assert.fail('no external CA is connected') },
      },
      settings: SETTINGS,
    },
    feed: { waitForPosition: catchUp },
    node: 'gateway-1',
    nowMs: () => nowMs,
    wait: async () => {},
  });
}

const readState = async () =>
  foldStream(reissueDecider, await gateway.ports.ledger.readStream(REISSUE_STREAM));
const runCommand = (command: Parameters<typeof reissueDecider.decide>[0]) =>
  execute(gateway.ports.ledger, reissueDecider, REISSUE_STREAM, command, meta({ atMs: nowMs }));

async function beginReissue(change: Partial<ReissuePlan>): Promise<void> {
  await catchUp();
  const plan: ReissuePlan = {
    scope: { kind: 'all' },
    keepKeys: false,
    revoke: 'at-end',
    reason: 'cACompromise',
    perMinute: null,
    first: null,
    ...change,
  };
  const userCount = [...usersToReissue(models, plan.scope, nowMs, issuedAt)].length;
  const result = await runCommand({ type: 'BeginReissue', plan, people: userCount, at: nowMs });
  assert.equal(result.kind, 'done');
}

before(async () => {
  gateway = await scratchGateway();
  await ca().ensure(meta());
  for (let i = 0; i < USER_COUNT; i++) {
    const domain = i % 3 === 0 ? 'one.example.org' : 'example.org';
    await ca().enrol({ address: `person${i}@${domain}`, name: '' }, meta());
  }
});
after(() => gateway?.stop());

describe('a bulk reissue', () => {
  it('pauses after the first stage, continues on another gateway, and ends with a report', async () => {
    nowMs = AT + HOUR_MS;
    assert.deepEqual(await ca().createIssuingCa('people', meta({ atMs: nowMs })), ['people-2']);
    await beginReissue({ scope: { kind: 'authority', authorityId: 'people-1' }, first: 3 });
    const step = freshStep();
    while (await step());
    assert.equal((await readState()).status, 'paused');
    await catchUp();
    const listRenewedUsers = () =>
      [...models.users.listEnrolledUsers()].filter(({ smime }) => {
        return models.certificates.get(smime!.signature.certificate)?.authorityId === 'people-2';
      });
    assert.equal(listRenewedUsers().length, 3);
    await runCommand({ type: 'ResumeReissue', perMinute: null, at: nowMs });
    assert.equal(await step(), true); // Now its gateway is gone.
    const other = freshStep();
    while (await other());
    await catchUp();
    assert.equal(listRenewedUsers().length, USER_COUNT);
    const ended = await readState();
    assert.ok(ended.status === 'ended');
    assert.equal(ended.done, USER_COUNT);
    assert.deepEqual(ended.failed, []);
  });

  it('revokes the old certificates with the given reason, on one CRL', async () => {
    const oldCa = (await readCa(gateway.ports, 'people-1'))!;
    const crl = readCrl(latestCrl(oldCa.state)!);
    const certificates = [...models.certificates.all()].filter(
      ({ authorityId }) => authorityId === 'people-1',
    );
    assert.equal(certificates.length, 8 * 2 + 4); // Users in one.example.org have one certificate, the others two.
    assert.ok(certificates.every(({ revocation }) => revocation?.reason === 'cACompromise'));
    assert.ok(
      crl.der.length > certificates.length * 40,
      'the CRL has an entry of at least 40 bytes for each',
    );
    assert.equal(oldCa.state.crl!.number, 2);
  });

  it("can be limited to one domain, keep the users' keys, and revoke each old certificate at once", async () => {
    nowMs = AT + 2 * HOUR_MS;
    const firstUserSignature = () => models.users.findEnrolled('person0@one.example.org')!.smime!.signature;
    const first = firstUserSignature();
    const scope = { kind: 'domain', domain: 'one.example.org' } as const;
    await beginReissue({ scope, keepKeys: true, revoke: 'at-once', reason: 'superseded' });
    const step = freshStep();
    while (await step());
    await catchUp();
    assert.equal(firstUserSignature().keyId, first.keyId);
    assert.notEqual(firstUserSignature().certificate, first.certificate);
    assert.equal(models.certificates.get(first.certificate)?.status, 'revoked');
    assert.equal(models.ownKeys.get(first.keyId)?.status, 'active');
    const other = models.users.findEnrolled('person1@example.org')!.smime!.signature.certificate;
    assert.equal(models.certificates.get(other)?.status, 'known');
    const ended = await readState();
    assert.equal(ended.status === 'ended' && ended.done, 4, 'the users of one.example.org');
  });

  it('reports the users who could not get a new certificate, and keeps their old one', async () => {
    nowMs = AT + 3 * HOUR_MS;
    await beginReissue({});
    await gateway.removeDomain('one.example.org');
    const step = freshStep();
    while (await step());
    await catchUp();
    const ended = await readState();
    assert.ok(ended.status === 'ended');
    assert.equal(ended.done, 8, 'the users of example.org');
    assert.deepEqual([...new Set(ended.failed.map(({ why }) => why))], ['not-our-domain']);
    const keptCertificate =
      models.users.findEnrolled('person0@one.example.org')!.smime!.signature.certificate;
    assert.equal(models.certificates.get(keptCertificate)?.status, 'known');
  });
});
