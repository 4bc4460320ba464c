/**
 * Certificates for our own TLS servers: issued on request for our name only, renewed in time, and rate-limited.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { generateKeyPairSync, X509Certificate } from 'node:crypto';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import pino from 'pino';
import { issueServerCertificate } from '#node/formats/crypto/x509/issue-server-certificate.ts';
import { createCertificateAuthority } from '#node/pki/ca/certificate-authority.ts';
import { createCaSigner, readCa } from '#node/pki/ca/own-ca.ts';
import { startServerCertificates } from '#node/pki/ca/process-certificates.ts';
import { publicKeyPath, watchCertificate } from '#node/pki/tls/certificate-folder.ts';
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
const TIMEOUT_MS = 20_000;
const CERTIFICATES_PER_DAY_MAX = 5;
const log = pino({ level: 'silent' });
const folder = mkdtempSync(join(tmpdir(), 'sealgate-tls-'));
const secondFolder = join(folder, 'second');
let gateway: ScratchGateway;
let nowMs = AT;
let caCertificateCount = 0;
const stops: (() => void)[] = [];

before(async () => {
  gateway = await scratchGateway();
  await createCertificateAuthority(gateway.ports, SETTINGS).ensure(meta());
  caCertificateCount = await countIssued();
});
after(async () => {
  for (const stop of stops) stop();
  await gateway.stop();
  rmSync(folder, { recursive: true });
});

function startIssuing(hostname: string, folders: string[]): void {
  const options = { ports: gateway.ports, models: new ReadModels(), node: 'gateway-1', log };
  stops.push(startServerCertificates({ ...options, hostname, folders, nowMs: () => nowMs }));
}

const countIssued = async (): Promise<number> =>
  (await gateway.kinds()).filter((kind) => kind === 'CertificateIssued').length;

describe('a server of the gateway', () => {
  const reported: X509Certificate[] = [];

  it("gets a certificate for the gateway's name", async () => {
    startIssuing('mx.example.org', [folder, secondFolder]);
    stops.push(watchCertificate(folder, log, ({ cert }) => void reported.push(new X509Certificate(cert))));
    await until(
      () => reported.length === 1,
      TIMEOUT_MS,
      () => 'no certificate',
    );
    assert.equal(reported[0]?.subjectAltName, 'DNS:mx.example.org');
    assert.deepEqual(reported[0]?.keyUsage, ['1.3.6.1.5.5.7.3.1'], 'serverAuth only');
    assert.equal(await countIssued(), caCertificateCount + 1);
  });

  it('gets a new one, for a new key, a month before expiry', async () => {
    const firstPublicKey = readFileSync(publicKeyPath(folder), 'utf8');
    nowMs = AT + 61 * DAY_MS; // The certificate lasts 90 days.
    await until(
      () => reported.length === 2,
      TIMEOUT_MS,
      () => 'not renewed',
    );
    assert.notEqual(readFileSync(publicKeyPath(folder), 'utf8'), firstPublicKey);
    assert.ok((reported[1]?.validToDate.getTime() ?? 0) > AT + 140 * DAY_MS);
  });

  it('gets only a limited number per day, however often it requests one', async () => {
    const issuedBefore = await countIssued();
    nowMs = AT + 70 * DAY_MS;
    for (let round = 0; round < CERTIFICATES_PER_DAY_MAX; round++) {
      const reportedBefore = reported.length;
      rmSync(publicKeyPath(folder));
      await until(
        () => reported.length > reportedBefore,
        TIMEOUT_MS,
        () => `round ${round}`,
      );
    }
    assert.equal(await countIssued(), issuedBefore + CERTIFICATES_PER_DAY_MAX);
    const countAtLimit = reported.length;
    rmSync(publicKeyPath(folder));
    await until(
      () => existsSync(publicKeyPath(folder)),
      TIMEOUT_MS,
      () => 'no request',
    );
    // Folders are handled in order, so once the second is served, the first has been checked.
    let served = false;
    stops.push(
      watchCertificate(secondFolder, log, () => {
        served = true;
      }),
    );
    await until(
      () => served,
      TIMEOUT_MS,
      () => 'the second folder has no certificate',
    );
    assert.equal(reported.length, countAtLimit);
    nowMs += DAY_MS + 1;
    await until(
      () => reported.length === countAtLimit + 1,
      TIMEOUT_MS,
      () => 'no new certificate on the next day',
    );
  });

  it('gets no certificate for a wildcard, an IP address or an invalid host name', async () => {
    const rootCa = (await readCa(gateway.ports)) ?? assert.fail('no root CA');
    const { publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
    const request = {
      issuer: rootCa.certificate,
      publicKey: publicKey.export({ type: 'spki', format: 'der' }),
      validityDays: 90,
      atMs: AT,
      crlUrl: SETTINGS.crlUrl,
    };
    for (const hostname of ['not a name', '*.example.org', '192.0.2.1', 'a..b', '']) {
      const issuing = issueServerCertificate({ ...request, hostname }, createCaSigner(gateway.ports, rootCa));
      await assert.rejects(issuing, { code: 'profile-violation' }, hostname);
    }
  });
});
