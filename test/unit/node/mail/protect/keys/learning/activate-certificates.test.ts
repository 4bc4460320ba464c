/** A signer's certificate from an untrusted CA has no effect until that CA is trusted, whatever strangers send meanwhile. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, it } from 'node:test';
import { toBase64Url } from '#domain/kernel/canonical-json.ts';
import { toCertificateDetails } from '#node/formats/crypto/x509/certificate-facts.ts';
import { createCertificateActivation } from '#node/mail/protect/keys/learning/activate-certificates.ts';
import { createCertificateValidator } from '#node/pki/validation/certificate-validator.ts';
import {
  INACTIVE_MAX,
  InactiveCertificates,
  PER_CHAIN_MAX,
} from '#node/pki/validation/inactive-certificates.ts';
import type { Fact } from '#node/storage/pending/outbox.ts';
import { ReadModels } from '#projections/read-models.ts';
import {
  DAY,
  makeCertificate,
  reencode,
  root,
  userCertificate,
} from '#test/support/node/formats/crypto/x509/build-certificate.ts';
import { localValidation } from '#test/support/node/pki/revocation/local-validation.ts';
import { recordEvents } from '#test/support/projections/history.ts';

const startMs = Date.now();
const address = 'bob@partner.example';
const validity = { notBefore: startMs - 900 * DAY, notAfter: startMs + 900 * DAY };
const rootCa = root({ name: 'Root', ...validity });
const issuing = makeCertificate({ name: 'Issuing', ca: true, issuer: rootCa, ...validity });
const forger = root({ name: 'Issuing', ...validity });
const issueUserCertificate = (issuer: typeof rootCa, notBefore = validity.notBefore) =>
  userCertificate(issuer, {
    mail: [address],
    usage: ['digitalSignature', 'keyAgreement'],
    ...validity,
    notBefore,
  });
const bob = issueUserCertificate(issuing);

const folder = mkdtempSync(join(tmpdir(), 'sealgate-inactive-'));
after(() => rmSync(folder, { recursive: true, force: true }));
let fileCount = 0;
const newLayout = () => ({
  inactiveCertificates: join(folder, `${++fileCount}.json`),
  historyCopies: join(folder, `${fileCount}-history`),
});

function createGateway(layout = newLayout()) {
  const models = new ReadModels();
  const state = { nowMs: startMs, isWritable: true, imported: [] as string[], learnt: [] as string[] };
  const nowMs = (): number => state.nowMs;
  const record = async ({ command }: Fact) => {
    if (state.isWritable && 'sha256' in command) state.imported.push(command.sha256);
    return state.isWritable ? 'recorded' : 'buffered';
  };
  const activation = createCertificateActivation({
    node: 'a',
    models,
    layout,
    nowMs,
    outbox: { record },
    validator: createCertificateValidator(models, localValidation(nowMs), nowMs),
    learnCapabilities: async ({ capabilities }) =>
      void state.learnt.push(...capabilities.map(({ oid }) => oid)),
    ledger: { head: async () => ({ position: 0n }) as never },
    feed: { waitForPosition: async () => {} },
    log: { info() {}, warn() {} } as never,
  });
  return {
    ...activation,
    models,
    state,
    run: () => activation.job.run(new AbortController().signal),
    receiveSigned(signer: typeof bob, chain: readonly (typeof bob)[], oid = '1.1') {
      const untrustedSigner = signer.certificate.der;
      const message = {
        signedAtMs: state.nowMs,
        replyCertificate: null,
        messageRef: { spoolId: 's', messageId: null },
      };
      const announced = {
        address,
        capabilities: [{ oid, parameters: null }],
        certificate: '',
        untrustedSigner,
      };
      activation.keepInactive(
        { ...announced, ...message },
        chain.map(({ certificate }) => certificate),
      );
    },
    trustRoot() {
      const { sha256, der, notAfterMs: notAfter } = rootCa.certificate;
      const event = {
        type: 'TrustAnchorAdded',
        sha256,
        der: toBase64Url(der),
        subject: '',
        notAfter,
        at: startMs,
      } as const;
      for (const stored of recordEvents({ anchor: sha256, event })) models.apply(stored);
    },
  };
}

const GENUINE_CHAIN = [issuing.certificate.sha256, bob.certificate.sha256];

it('imports the certificate once, with its intermediate and capabilities, when the root is trusted after a restart', async () => {
  const layout = newLayout();
  const first = createGateway(layout);
  first.receiveSigned(bob, [bob, issuing]);
  await first.run();
  first.stop();
  assert.deepEqual(first.state.imported, []);
  assert.deepEqual(first.state.learnt, []);
  const second = createGateway(layout);
  second.trustRoot();
  await Promise.all([second.activateFor(['Bob+offers@partner.example']), second.run()]);
  await second.run();
  assert.deepEqual(second.state.imported, GENUINE_CHAIN);
  assert.deepEqual(second.state.learnt, ['1.1']);
});

it('keeps the real certificate and capabilities despite forgeries and replays', async () => {
  const { receiveSigned, trustRoot, run, state } = createGateway();
  receiveSigned(bob, [bob, issuing]);
  state.nowMs += 1000;
  const forged = issueUserCertificate(forger, startMs - DAY);
  receiveSigned(forged, [forged, forger], '6.6');
  receiveSigned(forged, [bob, issuing], '6.6');
  const older = issueUserCertificate(issuing, validity.notBefore - DAY);
  receiveSigned(older, [older, issuing], '6.6');
  trustRoot();
  await run();
  assert.deepEqual(state.imported, GENUINE_CHAIN);
  assert.deepEqual(state.learnt, ['1.1']);
});

it('defers a message to the owner of the certificate while the log is not writable, and tries again', async () => {
  const { receiveSigned, trustRoot, activateFor, state } = createGateway();
  receiveSigned(bob, [bob, issuing]);
  state.isWritable = false;
  await activateFor([address]);
  trustRoot();
  await activateFor(['dora@partner.example']);
  await assert.rejects(activateFor([address]), { code: 'unavailable' });
  state.isWritable = true;
  await activateFor([address]);
  assert.deepEqual(state.imported, GENUINE_CHAIN);
});

it('drops the certificate after 90 days without a message', async () => {
  const { receiveSigned, trustRoot, run, state } = createGateway();
  receiveSigned(bob, [bob, issuing]);
  state.nowMs += 91 * DAY;
  trustRoot();
  await run();
  assert.deepEqual(state.imported, []);
});

it('limits inactive certificates in total and per CA, and evicts nothing that was seen in the last 14 days', () => {
  const inactive = new InactiveCertificates(newLayout());
  const addInactive = (name: string, issuer: string, lastAtMs = startMs): boolean =>
    inactive.add({
      address: `${name}@x.example`,
      sha256: name,
      certificate: name,
      issuers: [issuer],
      lastAtMs,
      notBeforeMs: 0,
      notAfterMs: 0,
      announced: null,
      reason: '',
    });
  assert.ok(addInactive('real', 'real'));
  for (let n = 0; n < INACTIVE_MAX; n++) addInactive(`a${n}`, 'one');
  assert.equal(inactive.all().length, 1 + PER_CHAIN_MAX);
  for (let n = 0; n < INACTIVE_MAX; n++) addInactive(`b${n}`, `own ${n}`, startMs + 13 * DAY);
  assert.equal(inactive.all().length, INACTIVE_MAX);
  assert.ok(addInactive('real', 'real', startMs + 13 * DAY));
  assert.ok(addInactive('late', 'late', startMs + 15 * DAY));
  const countFor = (name: string): number => inactive.findByAddress(`${name}@x.example`).length;
  assert.equal(inactive.all().length, INACTIVE_MAX);
  assert.equal(countFor('real'), 1);
  assert.equal(countFor('a0'), 0, 'the oldest is evicted');
  assert.equal(countFor('a1'), 1);
  assert.equal(addInactive('x'.repeat(20_000), 'large', startMs + 99 * DAY), false);
});

it('does not import another encoding of a stored certificate', async () => {
  const { models, receiveSigned, trustRoot, run, state } = createGateway();
  const facts = toCertificateDetails(bob.certificate, null);
  const event = { type: 'CertificateImported', origin: 'signed-mail', ...facts, at: startMs } as const;
  for (const stored of recordEvents({ certificate: facts.sha256, event })) models.applyProvisional(stored);
  receiveSigned(bob, [reencode(bob), issuing]);
  trustRoot();
  await run();
  assert.deepEqual(state.imported, [issuing.certificate.sha256]);
});
