/** OCSP responses from `openssl ocsp`, requested by the real fetching code. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { after, before, describe, it } from 'node:test';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import { createOcspClient } from '#node/pki/revocation/ocsp-client.ts';
import { parseAllowedRanges } from '#node/platform/fetch/address-guard.ts';
import { guardedExchange } from '#node/platform/fetch/guarded-request.ts';
import { freePort } from '#test/support/free-port.ts';
import {
  DAY,
  root,
  type TestCertificate,
  userCertificate,
} from '#test/support/node/formats/crypto/x509/build-certificate.ts';
import { aiaExtension, opensslResponder } from '#test/support/node/pki/revocation/openssl-responder.ts';

const nowMs = Date.now();
const validity = { notBefore: nowMs - DAY, notAfter: nowMs + 10 * DAY };
const ca = root(validity);
const loopback = parseAllowedRanges(['127.0.0.0/8']);
const ocspClient = createOcspClient({ exchange: (request) => guardedExchange(request, loopback) }, () =>
  Date.now(),
);
const stops: (() => Promise<void>)[] = [];
after(() => Promise.all(stops.map((stop) => stop())));

/** Users with certificates from `ca`, whose responder signs as `signer`. */
async function startResponder(signer: TestCertificate, options: readonly string[] = []) {
  const port = await freePort();
  const issue = () =>
    userCertificate(ca, { more: [aiaExtension({ ocsp: `http://127.0.0.1:${port}/` })], ...validity })
      .certificate;
  const good = issue();
  const revoked = issue();
  const unknown = issue();
  stops.push(await opensslResponder({ port, ca, signer, good: [good], revoked: [revoked], options }));
  return { good, revoked, unknown };
}
const queryStatus = (certificate: TestCertificate['certificate']) =>
  ocspClient.query(certificate, ca.certificate);

describe('the CA itself as responder', () => {
  let certificates: Awaited<ReturnType<typeof startResponder>>;
  before(async () => {
    certificates = await startResponder(ca, ['-ndays', '1']);
  });
  it('reports a valid certificate as good', async () => {
    const result = await queryStatus(certificates.good);
    assert.equal(result.kind, 'good');
  });
  it('reports a revoked certificate with the time and the reason', async () => {
    const result = await queryStatus(certificates.revoked);
    assert.ok(result.kind === 'revoked');
    assert.equal(result.reason, 'keyCompromise');
    assert.equal(result.atMs, Date.UTC(2024, 0, 2, 3, 4, 5));
  });
  it('is reached through a redirect', async () => {
    for (const status of [301, 307]) {
      const port = await freePort();
      const redirector = createServer((_, response) =>
        response.writeHead(status, { location: `http://127.0.0.1:${port}/` }).end(),
      );
      await once(redirector.listen(0, '127.0.0.1'), 'listening');
      stops.push(async () => void redirector.close());
      const ocsp = `http://127.0.0.1:${(redirector.address() as AddressInfo).port}/`;
      const { certificate } = userCertificate(ca, { more: [aiaExtension({ ocsp })], ...validity });
      stops.push(
        await opensslResponder({ port, ca, signer: ca, good: [], revoked: [certificate], options: [] }),
      );
      assert.equal((await queryStatus(certificate)).kind, 'revoked', String(status));
    }
  });
  it('gives no status for a certificate that it does not know', async () => {
    const result = await queryStatus(certificates.unknown);
    assert.match(result.kind === 'none' ? result.detail : '', /says that the certificate is unknown/);
  });
});

describe('a responder that the CA has certified', () => {
  const certified = userCertificate(ca, { name: 'Responder', extendedUsage: [OID.ocspSigning], ...validity });
  it('is accepted, identified by name or by key', async () => {
    for (const options of [[], ['-resp_key_id']]) {
      const { good, revoked } = await startResponder(certified, options);
      assert.equal((await queryStatus(good)).kind, 'good');
      assert.equal((await queryStatus(revoked)).kind, 'revoked');
    }
  });
});

describe('another party as responder', () => {
  const someone = userCertificate(ca, { name: 'Someone', ...validity });
  it('is not accepted, even with a certificate from the same CA', async () => {
    const { good } = await startResponder(someone);
    const result = await queryStatus(good);
    assert.match(result.kind === 'none' ? result.detail : '', /is not signed by the CA/);
  });
});
