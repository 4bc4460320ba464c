/**
 * The offline root key: destroyed here only if the exported file contains it, and loaded again for an hour.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { createCertificateAuthority } from '#node/pki/ca/certificate-authority.ts';
import { findIssuingCa, latestCrl, readCa } from '#node/pki/ca/own-ca.ts';
import { opensslVerdict } from '#test/support/node/formats/crypto/x509/build-certificate.ts';
import {
  AT,
  meta,
  type ScratchGateway,
  SETTINGS,
  scratchGateway,
} from '#test/support/node/pki/ca/scratch-gateway.ts';

const DAY_MS = 86_400_000;
const password = 'for the safe';
let gateway: ScratchGateway;
let savedP12: Uint8Array;

before(async () => {
  gateway = await scratchGateway();
  process.env.SEALGATE_TEST_READS_FORMAT = '2'; // A root that issues directly, as earlier versions created it.
  await ca().ensure(meta());
  delete process.env.SEALGATE_TEST_READS_FORMAT;
});
after(() => gateway?.stop());

const ca = () => createCertificateAuthority(gateway.ports, SETTINGS);
const readRoot = async () => (await readCa(gateway.ports)) ?? assert.fail('no root');

describe("the root's private key", () => {
  it('is exported to a file, and is not removed if the password or the file is wrong', async () => {
    const file = await ca().rootKey.save(password, meta());
    savedP12 = file.kind === 'done' ? file.value : assert.fail(file.refusal);
    await assert.rejects(ca().rootKey.remove({ p12: savedP12, password: 'wrong' }, meta()), {
      code: 'wrong-password',
    });
    const { keyId } = await gateway.ports.keys.generate(buildKeyRequest());
    const otherP12 = await gateway.ports.keys.exportPkcs12({
      keys: [{ keyId, certificates: [], friendlyName: 'another' }],
      caCertificates: [],
      password,
    });
    const mismatch = await ca().rootKey.remove({ p12: otherP12, password }, meta());
    assert.deepEqual(mismatch, { kind: 'refused', refusal: 'key-mismatch' });
    assert.equal((await readRoot()).state.isKeyOffline, undefined);
  });

  it('is removed with the right file, after which the issuing CAs take over and its CRL lasts 360 days', async () => {
    assert.equal((await ca().rootKey.remove({ p12: savedP12, password }, meta())).kind, 'done');
    const { state, facts } = await readRoot();
    assert.equal(state.isKeyOffline, true);
    assert.equal(state.crl!.nextUpdate, AT + 360 * DAY_MS);
    const signing = gateway.ports.keys.sign({
      keyId: facts.keyId,
      scheme: { scheme: 'ecdsa', hash: 'sha384' },
      tbs: Buffer.from('a certificate'),
    });
    await assert.rejects(signing, { code: 'no-such-key' });
    assert.equal((await findIssuingCa(gateway.ports, 'people'))?.facts.authorityId, 'people-1');
    const enrolled = await ca().enrol({ address: 'alice@example.org', name: '' }, meta());
    assert.equal(enrolled.kind, 'done');
    // The other CRLs are still renewed automatically.
    assert.equal(await ca().ensureCrl(meta({ atMs: AT + 5 * DAY_MS })), true);
    assert.equal((await readRoot()).state.crl!.number, state.crl!.number);
  });

  it('can be loaded for an hour to create and revoke an issuing CA', async () => {
    await assert.rejects(ca().createIssuingCa('people', meta()), { code: 'no-such-key' });
    const loaded = await ca().rootKey.loadTemporarily({ p12: savedP12, password }, meta());
    assert.deepEqual(loaded, { kind: 'done', value: AT + 3_600_000 });
    assert.deepEqual(await ca().createIssuingCa('people', meta()), ['people-2']);
    const oldCa = (await readCa(gateway.ports, 'people-1'))!;
    assert.deepEqual(await ca().revoke(oldCa.facts.sha256, 'superseded', meta()), { kind: 'done' });
    const { certificate, state } = await readRoot();
    assert.equal(state.crl!.nextUpdate, AT + 360 * DAY_MS);
    const options = { leaf: oldCa.certificate, roots: [certificate], crl: latestCrl(state)! };
    assert.match(opensslVerdict(options), /certificate revoked/);
  });
});

const buildKeyRequest = () => ({
  algorithm: { type: 'ec', curve: 'P-256' } as const,
  subject: 'authority/other',
  eventRef: { stream: 'key/other', version: 1, kind: 'KeyGenerated' },
});
