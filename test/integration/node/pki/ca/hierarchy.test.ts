/**
 * Issuing CAs under a root that used to issue directly, validated by OpenSSL and GnuPG, which know only the root.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { foldStream } from '#domain/kernel/decider.ts';
import { certificateDecider, certificateStream } from '#domain/pki/certificates/certificate.ts';
import { readCertificate, type X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { createCertificateAuthority } from '#node/pki/ca/certificate-authority.ts';
import { findIssuingCa, latestCrl, type OwnCa, readCa, readIssuingCas } from '#node/pki/ca/own-ca.ts';
import { gpgsmVerdicts } from '#test/integration/node/formats/crypto/x509/gpgsm-verdicts.ts';
import { opensslVerdict } from '#test/support/node/formats/crypto/x509/build-certificate.ts';
import {
  meta,
  type ScratchGateway,
  SETTINGS,
  scratchGateway,
} from '#test/support/node/pki/ca/scratch-gateway.ts';

const nowMs = Math.floor(Date.now() / 1000) * 1000; // GnuPG can only use the real clock.
let gateway: ScratchGateway;
let root: OwnCa;
let oldLeaf: X509Certificate;

const ca = () => createCertificateAuthority(gateway.ports, SETTINGS);
const metaNow = () => meta({ atMs: nowMs });

async function certificateFor(address: string): Promise<X509Certificate> {
  const done = await ca().enrol({ address, name: '' }, metaNow());
  const sha256 = done.kind === 'done' ? done.smime.signature.certificate : assert.fail(done.refusal);
  const stored = await gateway.ports.ledger.readStream(certificateStream(sha256));
  const state = foldStream(certificateDecider, stored);
  return state.status === 'absent' ? assert.fail() : readCertificate(fromBase64Url(state.facts.der));
}

before(async () => {
  gateway = await scratchGateway();
  process.env.SEALGATE_TEST_READS_FORMAT = '2'; // Just a root, as earlier versions created it.
  root = await ca().ensure(metaNow());
  oldLeaf = await certificateFor('old@example.org');
  delete process.env.SEALGATE_TEST_READS_FORMAT;
});
after(() => gateway?.stop());

describe('an issuing CA under a root that used to issue directly', () => {
  it('takes over issuing, and both new and old certificates verify under the root', async () => {
    assert.equal((await findIssuingCa(gateway.ports, 'people'))?.facts.authorityId, 'internal');
    assert.deepEqual(await ca().createIssuingCa('people', metaNow()), ['people-1', 'servers-1']);
    const intermediate = (await findIssuingCa(gateway.ports, 'people'))!;
    const leaf = await certificateFor('new@example.org');
    assert.equal(leaf.issuer.key, intermediate.certificate.subject.key);
    const path = { roots: [root.certificate], others: [intermediate.certificate], atMs: nowMs } as const;
    const crl = latestCrl(intermediate.state)!;
    assert.equal(opensslVerdict({ ...path, leaf, crl, purpose: 'smimesign', strict: true }), 'OK');
    assert.equal(opensslVerdict({ ...path, leaf: oldLeaf, purpose: 'smimesign', strict: true }), 'OK');
    const chain = { leaf, others: [intermediate.certificate], anchor: root.certificate };
    assert.deepEqual(gpgsmVerdicts([chain], nowMs), ['OK']);
  });

  it('is referenced by URL in the certificates that it issues, and references the root in its own', async () => {
    const usersCa = (await readCa(gateway.ports, 'people-1'))!;
    const leaf = await certificateFor('new@example.org');
    assert.deepEqual(leaf.extensions.crlUrls, ['http://gateway.example.org/people-1.crl']);
    assert.deepEqual(leaf.extensions.issuerUrls, ['http://gateway.example.org/people-1.cer']);
    assert.deepEqual(usersCa.certificate.extensions.crlUrls, [SETTINGS.crlUrl]);
    assert.deepEqual(usersCa.certificate.extensions.issuerUrls, ['http://gateway.example.org/ca.cer']);
    assert.match(usersCa.facts.subject, /CN=Example Mail CA Issuing 1, O=Example Ltd, C=NL/);
  });

  it('is created once if two gateways do it at the same time', async () => {
    const attempts = await Promise.allSettled([1, 2].map(() => ca().createIssuingCa('people', metaNow())));
    assert.deepEqual(attempts.map(({ status }) => status).sort(), ['fulfilled', 'rejected']);
    const rejected = attempts.find((result) => result.status === 'rejected');
    assert.equal(rejected?.reason.code, 'version-conflict');
    const { state } = await readIssuingCas(gateway.ports);
    assert.deepEqual(state.known, ['internal', 'people-1', 'servers-1', 'people-2']);
  });

  it('can be revoked by the root', async () => {
    const usersCa = (await readCa(gateway.ports, 'people-1'))!;
    assert.deepEqual(await ca().revoke(usersCa.facts.sha256, 'cACompromise', metaNow()), { kind: 'done' });
    const { state } = (await readCa(gateway.ports))!;
    const options = { leaf: usersCa.certificate, roots: [root.certificate], atMs: nowMs };
    assert.match(opensslVerdict({ ...options, crl: latestCrl(state)! }), /certificate revoked/);
  });
});
