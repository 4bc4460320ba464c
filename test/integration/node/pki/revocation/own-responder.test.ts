/** The gateway's OCSP responses for certificates from its own CAs, read and verified by `openssl ocsp`. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { promisify } from 'node:util';
import {
  type CertificateCommand,
  certificateDecider,
  certificateStream,
} from '#domain/pki/certificates/certificate.ts';
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { toCertificateDetails } from '#node/formats/crypto/x509/certificate-facts.ts';
import { issueServerCertificate } from '#node/formats/crypto/x509/issue-server-certificate.ts';
import { createCertificateId, isSameId } from '#node/formats/crypto/x509/ocsp-request.ts';
import { readOcspResponse } from '#node/formats/crypto/x509/ocsp-response.ts';
import { createCaSigner, findIssuingCa } from '#node/pki/ca/own-ca.ts';
import { certificatePath } from '#node/pki/tls/certificate-folder.ts';
import { createIpcClient } from '#node/platform/ipc/client.ts';
import { execute } from '#node/storage/ledger/execute.ts';
import { freePort } from '#test/support/free-port.ts';
import {
  root as createRoot,
  DAY,
  pem,
  publicDer,
  userCertificate,
} from '#test/support/node/formats/crypto/x509/build-certificate.ts';
import { aiaExtension, opensslResponder } from '#test/support/node/pki/revocation/openssl-responder.ts';
import { meta, type ValidateStage, validateStage } from './validate-stage.ts';

const run = promisify(execFile);
let stage: ValidateStage;
let alice: X509Certificate;
let issuingCa: X509Certificate;
let root: X509Certificate;

before(async () => {
  stage = await validateStage();
  alice = await stage.enroll('alice');
  issuingCa = stage.findIssuer(alice);
  root = stage.findIssuer(issuingCa);
});
after(() => stage?.stop());

/** The output of `openssl ocsp`, which trusts only the root. */
async function opensslOcsp(
  certificate: X509Certificate,
  issuer: X509Certificate,
  ...options: string[]
): Promise<string> {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-ocsp-'));
  const file = (name: string, der: Uint8Array): string => {
    writeFileSync(join(folder, name), pem(der));
    return join(folder, name);
  };
  const trust = ['-CAfile', file('root.pem', root.der), '-issuer', file('issuer.pem', issuer.der)];
  const args = ['ocsp', ...trust, ...options, '-cert', file('leaf.pem', certificate.der)];
  const { stdout, stderr } = await run('openssl', args).catch(
    (error: { stdout: string; stderr: string }) => error,
  );
  rmSync(folder, { recursive: true });
  return `${stderr}${stdout}`.replaceAll('\n', ' ');
}
const queryResponder = (
  certificate: X509Certificate,
  issuer: X509Certificate,
  ...options: string[]
): Promise<string> => opensslOcsp(certificate, issuer, '-url', stage.url, ...options);

async function buildRequest(certificate: X509Certificate, issuer: X509Certificate): Promise<Buffer> {
  const file = join(stage.layout.root, 'request');
  await opensslOcsp(certificate, issuer, '-no_nonce', '-reqout', file);
  return readFileSync(file);
}

describe('a response about a certificate from the built-in CA', () => {
  it('is good for a valid certificate, and verifies under the root', async () => {
    const output = await queryResponder(alice, issuingCa);
    assert.match(output, /Response verify OK/);
    assert.match(output, /leaf\.pem: good/);
    assert.doesNotMatch(output, /WARNING/);
  });
  it('identifies the certificate by SHA-256 if the request does', async () => {
    assert.match(await queryResponder(alice, issuingCa, '-sha256'), /Response verify OK .*leaf\.pem: good/);
  });
  it('is revoked from the moment that the revocation is recorded', async () => {
    const bob = await stage.enroll('bob');
    assert.match(await queryResponder(bob, issuingCa), /leaf\.pem: good/);
    await stage.ca.revoke(bob.sha256, 'keyCompromise', meta());
    assert.match(await queryResponder(bob, issuingCa), /leaf\.pem: revoked .*Reason: keyCompromise/);
  });
  it('is signed for the parent CA if the certificate is a CA certificate', async () => {
    assert.match(await queryResponder(issuingCa, root), /Response verify OK .*leaf\.pem: good/);
  });
  it("is unknown for a certificate that was signed with the CA's key but never recorded", async () => {
    const ports = { ledger: stage.ledger, keys: stage.keys };
    const serversCa = (await findIssuingCa(ports, 'servers')) ?? assert.fail('no issuing CA for servers');
    const { certificate: issuer, facts } = serversCa;
    const publicKey = publicDer(createRoot().key);
    const request = { issuer, hostname: 'stolen.example.org', publicKey, validityDays: 90, atMs: Date.now() };
    const forged = await issueServerCertificate(
      { ...request, crlUrl: facts.crlUrl },
      createCaSigner(ports, serversCa),
    );
    assert.match(await queryResponder(forged, issuer), /leaf\.pem: unknown/);
  });
});

describe('a response about an external certificate', () => {
  const from = Date.now() - DAY;
  const to = Date.now() + 10 * DAY;
  const validity = { notBefore: from, notAfter: to };
  const partnerCa = createRoot({ name: 'Partners', ...validity });
  let certificates: X509Certificate[] = [];
  let stop: () => Promise<void>;

  before(async () => {
    const port = await freePort();
    const more = [aiaExtension({ ocsp: `http://127.0.0.1:${port}/` })];
    certificates = ['good', 'revoked', 'unknown'].map(
      (name) =>
        userCertificate(partnerCa, { name, mail: [`${name}@partner.example`], more, ...validity })
          .certificate,
    );
    const [good, revoked] = certificates as [X509Certificate, X509Certificate];
    stop = await opensslResponder({
      port,
      ca: partnerCa,
      signer: partnerCa,
      good: [good],
      revoked: [revoked],
    });
    for (const certificate of [partnerCa.certificate, ...certificates.slice(0, 2)]) {
      const facts = toCertificateDetails(certificate, null);
      const command = {
        type: 'ImportCertificate',
        ...facts,
        origin: 'operator',
        keyKnownFor: [],
        at: Date.now(),
      };
      const stream = certificateStream(certificate.sha256);
      await execute(stage.ledger, certificateDecider, stream, command as CertificateCommand, meta());
    }
  });
  after(() => stop?.());

  /** The client must trust this gateway for it, because it does not speak for the external CA. */
  const queryGatewayResponder = (certificate: X509Certificate): Promise<string> =>
    queryResponder(
      certificate,
      partnerCa.certificate,
      '-VAfile',
      certificatePath(stage.layout.ocspResponder),
    );

  it('repeats what its CA says', async () => {
    const [good, revoked, unknown] = certificates as [X509Certificate, X509Certificate, X509Certificate];
    assert.match(await queryGatewayResponder(good), /Response verify OK .*leaf\.pem: good/);
    assert.match(await queryGatewayResponder(revoked), /leaf\.pem: revoked .*Reason: keyCompromise/);
    assert.match(await queryGatewayResponder(unknown), /leaf\.pem: unknown/);
  });
  it('is refused on the socket for public requests', async () => {
    const client = createIpcClient(stage.layout.ocspSocket);
    const request = await buildRequest(certificates[0]!, partnerCa.certificate);
    const { response } = await client.call<{ response: Uint8Array }>('respond', { request });
    client.close();
    assert.equal(readOcspResponse(response), 'unauthorized');
  });
});

describe('OCSP over HTTP', () => {
  it('a request can be in the path, and the response can be cached for an hour', async () => {
    const encodedRequest = (await buildRequest(alice, issuingCa)).toString('base64');
    for (const path of [encodedRequest, encodeURIComponent(encodedRequest)]) {
      const httpResponse = await fetch(`${stage.url}${path}`);
      assert.equal(httpResponse.headers.get('content-type'), 'application/ocsp-response');
      assert.match(httpResponse.headers.get('cache-control') ?? '', /^max-age=3[56]\d\d, public/);
      const response = readOcspResponse(Buffer.from(await httpResponse.arrayBuffer()));
      assert.equal(typeof response === 'string' ? response : response.responses[0]?.status.kind, 'good');
    }
  });
  it('an invalid request is rejected', async () => {
    const fetchStatus = async (path: string, init?: RequestInit): Promise<number> =>
      (await fetch(`${stage.url}${path}`, init)).status;
    assert.equal(await fetchStatus('', { method: 'DELETE' }), 405);
    assert.equal(await fetchStatus(''), 400);
    assert.equal(await fetchStatus('%zz'), 400);
    assert.equal(await fetchStatus('', { method: 'POST', body: Buffer.alloc(100_000) }), 413);
    const response = await fetch(stage.url, { method: 'POST', body: 'hello' });
    assert.equal(readOcspResponse(Buffer.from(await response.arrayBuffer())), 'malformed request');
  });
  it('a request about an unknown CA is rejected', async () => {
    const unknownCa = createRoot({ name: 'Nobody' });
    assert.match(
      await queryResponder(userCertificate(unknownCa).certificate, unknownCa.certificate),
      /unauthorized/,
    );
  });
});

describe('the socket for public requests', () => {
  it('serves OCSP requests, and no other call', async () => {
    const client = createIpcClient(stage.layout.ocspSocket);
    try {
      const request = await buildRequest(alice, issuingCa);
      const { response } = await client.call<{ response: Uint8Array }>('respond', { request });
      const parsed = readOcspResponse(response);
      assert.ok(typeof parsed !== 'string');
      assert.ok(isSameId(parsed.responses[0]!.id, createCertificateId(alice, issuingCa)));
      await assert.rejects(
        client.call('getPathStatuses', { path: [], otherCertificates: [], timeoutMs: 0 }),
        {
          code: 'no-such-method',
        },
      );
    } finally {
      client.close();
    }
  });
});
