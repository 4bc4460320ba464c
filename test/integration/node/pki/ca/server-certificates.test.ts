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

const DAY = 86_400_000;
const WAIT_MS = 20_000;
const log = pino({ level: 'silent' });
const folder = mkdtempSync(join(tmpdir(), 'sealgate-tls-'));
const second = join(folder, 'second');
let gateway: ScratchGateway;
let nowMs = AT;
let caCertificates = 0;
const stops: (() => void)[] = [];

before(async () => {
  gateway = await scratchGateway();
  await createCertificateAuthority(gateway.ports, SETTINGS).ensure(meta());
  caCertificates = await countIssued();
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
    startIssuing('mx.example.org', [folder, second]);
    stops.push(watchCertificate(folder, log, ({ cert }) => void reported.push(new X509Certificate(cert))));
    await until(
      () => reported.length === 1,
      WAIT_MS,
      () => 'no certificate',
    );
    assert.equal(reported[0]?.subjectAltName, 'DNS:mx.example.org');
    assert.deepEqual(reported[0]?.keyUsage, ['1.3.6.1.5.5.7.3.1']);
    assert.equal(await countIssued(), caCertificates + 1);
  });

  it('gets a new one, for a new key, a month before expiry', async () => {
    nowMs = AT + 59 * DAY;
    const first = readFileSync(publicKeyPath(folder), 'utf8');
    nowMs = AT + 61 * DAY;
    await until(
      () => reported.length === 2,
      WAIT_MS,
      () => 'not renewed',
    );
    assert.notEqual(readFileSync(publicKeyPath(folder), 'utf8'), first);
    assert.ok((reported[1]?.validToDate.getTime() ?? 0) > AT + 140 * DAY);
  });

  it('gets only a limited number per day, however often it asks', async () => {
    const before = await countIssued();
    nowMs = AT + 70 * DAY;
    for (let round = 0; round < 5; round++) {
      const reportedBefore = reported.length;
      rmSync(publicKeyPath(folder));
      await until(
        () => reported.length > reportedBefore,
        WAIT_MS,
        () => `round ${round}`,
      );
    }
    assert.equal(await countIssued(), before + 5);
    const countAtLimit = reported.length;
    rmSync(publicKeyPath(folder));
    await until(
      () => existsSync(publicKeyPath(folder)),
      WAIT_MS,
      () => 'no request',
    );
    // Folders are handled in order, so once the second is served, the first has been checked.
    let served = false;
    stops.push(
      watchCertificate(second, log, () => {
        served = true;
      }),
    );
    await until(
      () => served,
      WAIT_MS,
      () => 'the second folder has no certificate',
    );
    assert.equal(reported.length, countAtLimit);
    nowMs += DAY + 1;
    await until(
      () => reported.length === countAtLimit + 1,
      WAIT_MS,
      () => 'no new certificate on the next day',
    );
  });

  it('can only have a host name', async () => {
    const own = (await readCa(gateway.ports)) ?? assert.fail('no authority');
    const { publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
    const request = {
      issuer: own.certificate,
      publicKey: publicKey.export({ type: 'spki', format: 'der' }),
      validityDays: 90,
      atMs: AT,
      crlUrl: SETTINGS.crlUrl,
    };
    for (const hostname of ['not a name', '*.example.org', '192.0.2.1', 'a..b', '']) {
      const issuing = issueServerCertificate({ ...request, hostname }, createCaSigner(gateway.ports, own));
      await assert.rejects(issuing, { code: 'profile-violation' }, hostname);
    }
  });
});
