/**
 * The life cycle of a certificate, on a fake clock: issued with the first message, used, renewed, superseded and
 * revoked. OpenSSL plays the external user, who encrypts to it and checks its revocation status. Whatever was encrypted
 * to it stays readable.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { toBuffer } from '#node/formats/crypto/cms/content.ts';
import { decryptEnvelopedData } from '#node/formats/crypto/cms/open-envelope.ts';
import { readCertificate, type X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { createCertificateAuthority } from '#node/pki/ca/certificate-authority.ts';
import { selectCurrentSmimeKeys } from '#node/pki/ca/certified-keys.ts';
import { findIssuingCa, latestCrl, readCa } from '#node/pki/ca/own-ca.ts';
import { listDecryptionCertificates } from '#node/pki/keyring/own-keys.ts';
import { ReadModels } from '#projections/read-models.ts';
import { opensslVerdict, pem } from '#test/support/node/formats/crypto/x509/build-certificate.ts';
import {
  AT,
  meta,
  type ScratchGateway,
  SETTINGS,
  scratchGateway,
} from '#test/support/node/pki/ca/scratch-gateway.ts';

const DAY_MS = 86_400_000;
const alice = 'alice@one.example.org';
const folder = mkdtempSync(join(tmpdir(), 'sealgate-life-'));
const models = new ReadModels();
let gateway: ScratchGateway;
let first: X509Certificate;
let second: X509Certificate;
let oldMessage: Buffer;

before(async () => {
  gateway = await scratchGateway();
  await ca().ensure(meta()); // As on the first start.
});
after(async () => {
  await gateway?.stop();
  rmSync(folder, { recursive: true });
});

const ca = () => createCertificateAuthority(gateway.ports, SETTINGS);

/** Enrols Alice on demand, as each signed message does, and returns the certificate that she signs with. */
async function certificateAt(atMs: number): Promise<X509Certificate> {
  const result = await ca().enrol({ address: alice, name: 'Alice', isOnDemand: true }, meta({ atMs }));
  assert.equal(result.kind, 'done');
  for (const event of await gateway.events()) if (event.position > models.position) models.apply(event);
  const { sha256 } = models.certificates.get(
    selectCurrentSmimeKeys(models, alice, atMs, 0)!.signature.certificate,
  )!.facts;
  assert.equal(result.kind === 'done' && result.smime.signature.certificate, sha256);
  return readCertificate(fromBase64Url(models.certificates.get(sha256)!.facts.der));
}

function encryptTo(to: X509Certificate, text: string): Buffer {
  const file = join(folder, `${to.sha256}.pem`);
  writeFileSync(file, pem(to.der));
  const input = `Content-Type: text/plain\r\n\r\n${text}\r\n`;
  return execFileSync('openssl', ['cms', '-encrypt', '-binary', '-aes256', '-outform', 'DER', file], {
    input,
  });
}

/** Decrypts with every key that the gateway may use for her mail. */
async function decrypt(cms: Buffer): Promise<string> {
  const report = await decryptEnvelopedData({
    cms: () => [cms],
    keys: listDecryptionCertificates(models, alice).map(({ keyId, certificate }) => {
      return { keyId, certificate: readCertificate(certificate) };
    }),
    port: gateway.ports.keys,
    weakCiphers: [],
  });
  assert.equal(report.outcome, 'opened');
  return toBuffer(report.content!).toString();
}

/** The verdict of an external user who trusts the root and has the issuer's CRL. */
async function verifyWithOpenssl(leaf: X509Certificate, atMs: number): Promise<string> {
  const issuer = (await findIssuingCa(gateway.ports, 'people'))!;
  const root = (await readCa(gateway.ports))!;
  return opensslVerdict({
    leaf,
    roots: [root.certificate],
    others: [issuer.certificate],
    crl: latestCrl(issuer.state)!,
    atMs,
  });
}

describe("a user's certificate", () => {
  it('is issued with the first message', async () => {
    first = await certificateAt(AT);
    assert.ok(first.notBeforeMs <= AT);
    assert.ok(first.notAfterMs > AT + 700 * DAY_MS);
    assert.equal(await verifyWithOpenssl(first, AT), 'OK');
    oldMessage = encryptTo(first, 'the first message');
    assert.match(await decrypt(oldMessage), /the first message/);
  });

  it('is reused for later messages', async () => {
    assert.equal((await certificateAt(AT + 300 * DAY_MS)).sha256, first.sha256);
  });

  it('is replaced in the last month before expiry, and stays valid meanwhile', async () => {
    const atMs = first.notAfterMs - 20 * DAY_MS;
    second = await certificateAt(atMs);
    assert.notEqual(second.sha256, first.sha256);
    await ca().ensureCrl(meta({ atMs }));
    assert.equal(await verifyWithOpenssl(first, atMs), 'OK');
    assert.equal(await verifyWithOpenssl(second, atMs), 'OK');
  });

  it('is shown as revoked to external users at once, and is replaced with the next message', async () => {
    const atMs = second.notBeforeMs + 100 * DAY_MS;
    await ca().revoke(second.sha256, 'keyCompromise', meta({ atMs }));
    assert.match(await verifyWithOpenssl(second, atMs), /certificate revoked/);
    const third = await certificateAt(atMs);
    assert.notEqual(third.sha256, second.sha256);
    assert.equal(await verifyWithOpenssl(third, atMs), 'OK');
  });

  it('is replaced by one from the next CA when its own CA is revoked', async () => {
    const atMs = second.notBeforeMs + 200 * DAY_MS;
    const old = await certificateAt(atMs);
    const issuer = (await findIssuingCa(gateway.ports, 'people'))!;
    await ca().createIssuingCa('people', meta({ atMs }));
    assert.equal((await certificateAt(atMs)).sha256, old.sha256);
    await ca().revoke(issuer.facts.sha256, 'cACompromise', meta({ atMs }));
    const next = await certificateAt(atMs);
    assert.notEqual(next.issuer.key, old.issuer.key);
    assert.equal(await verifyWithOpenssl(next, atMs), 'OK');
    assert.equal((await certificateAt(atMs)).sha256, next.sha256, 'the new certificate stays in use');
  });

  it('still decrypts old messages two years after it has expired', async () => {
    await certificateAt(first.notAfterMs + 730 * DAY_MS);
    assert.match(await decrypt(oldMessage), /the first message/);
    assert.match(await decrypt(encryptTo(second, 'late')), /late/);
  });
});
