/**
 * The CRL over plain HTTP (RFC 2585): anyone can fetch it from the URL in the certificates, it is cacheable, and
 * OpenSSL accepts it.
 *
 * @story
 */

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { promisify } from 'node:util';
import { freePort } from '#test/support/free-port.ts';
import { exportOwnCas } from '#test/support/gateway/own-cas.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { until } from '#test/support/gateway/until.ts';

const WAIT_MS = 30_000;
const folder = mkdtempSync(join(tmpdir(), 'sealgate-crl-'));
let gateway: Gateway;
/** The base URL of `web.crl`. */
let crlServer: string;
/** The key server's plain HTTP URL, which is the one in this test's certificates. */
let keyServer: string;

before(async () => {
  const [port, keyPort, httpPort] = await Promise.all([freePort(), freePort(), freePort()]);
  crlServer = `http://127.0.0.1:${port}`;
  keyServer = `http://127.0.0.1:${httpPort}`;
  gateway = await runGateway({
    web: { crl: { port } },
    publish: { port: keyPort, httpPort },
    ca: { crlUrl: `${keyServer}/elsewhere/internal.crl`, ocspUrl: `${keyServer}/ocsp` },
  });
  await gateway.admin.mutate('people.addDomain', { domain: 'example.org', reason: 'test' });
  const { root, below } = await exportOwnCas(gateway);
  writeFileSync(join(folder, 'root.pem'), root);
  writeFileSync(join(folder, 'below.pem'), below);
});
after(async () => {
  await gateway?.remove();
  rmSync(folder, { recursive: true });
});

async function exportCertificate(id: string | undefined, name: string): Promise<void> {
  const pem = await gateway.admin.query<{ base64: string }>('certificates.export', { id, format: 'pem' });
  writeFileSync(join(folder, name), Buffer.from(pem.base64, 'base64'));
}

/** Runs `openssl verify`, which fetches the CRLs itself from the URL in the certificate. */
async function verifyWithOpenssl(name: string): Promise<string> {
  const options = ['-crl_check', '-crl_download', '-CAfile', 'root.pem', '-untrusted', 'below.pem'];
  const run = promisify(execFile)('openssl', ['verify', ...options, '-purpose', 'smimesign', name], {
    cwd: folder,
  });
  return run.then(
    ({ stdout }) => stdout,
    (error: Error & { stderr?: string }) => error.stderr ?? '',
  );
}

describe('the CRL', () => {
  it('is found by OpenSSL at the URL in the certificates, and lists the revoked ones', async () => {
    const [id] = await gateway.admin.mutate<string[]>('certificates.createKeys', {
      address: 'alice@example.org',
      technology: 'smime',
      reason: 'test',
    });
    await exportCertificate(id, 'alice.pem');
    const waitForVerdict = async (wanted: RegExp): Promise<void> => {
      let output = '';
      const isReported = async (): Promise<boolean> => {
        output = await verifyWithOpenssl('alice.pem');
        return wanted.test(output);
      };
      await until(isReported, WAIT_MS, () => output);
    };
    await waitForVerdict(/^alice\.pem: OK/); // The key server may still be starting.
    await gateway.admin.mutate('certificates.revoke', { id, why: 'superseded', reason: 'test' });
    await waitForVerdict(/certificate revoked/); // The key server polls for new CRLs every few seconds.
  });

  it("agrees with the key server's OCSP responses at the URL in the certificate", async () => {
    const openssl = (...args: readonly string[]) => promisify(execFile)('openssl', args, { cwd: folder });
    const ocspUri = await openssl('x509', '-in', 'alice.pem', '-noout', '-ocsp_uri');
    assert.equal(ocspUri.stdout, `${keyServer}/ocsp\n`);
    const issuer = await fetch(`${keyServer}/crl/people-1.cer`);
    writeFileSync(join(folder, 'issuer.cer'), Buffer.from(await issuer.arrayBuffer()));
    const request = ['-issuer', 'issuer.cer', '-cert', 'alice.pem', '-url', ocspUri.stdout.trim()];
    const { stdout, stderr } = await openssl('ocsp', ...request, '-CAfile', 'root.pem');
    assert.match(stdout, /^alice\.pem: revoked$/m, stderr);
    assert.match(stderr, /Response verify OK/);
    for (const path of ['/ocsp', '/ocsp/', '/ocsp/%'])
      assert.notEqual((await fetch(`${keyServer}${path}`)).status, 200, path);
  });

  it('is also served on the admin port and by the key server, with its media type and cache headers', async () => {
    for (const base of [crlServer, gateway.webUrl, keyServer]) {
      const response = await fetch(`${base}/crl/internal.crl`);
      assert.equal(response.status, 200);
      assert.equal(response.headers.get('content-type'), 'application/pkix-crl');
      assert.match(response.headers.get('cache-control') ?? '', /^public, max-age=\d+$/);
      assert.equal((await response.arrayBuffer()).byteLength, Number(response.headers.get('content-length')));
      const etag = response.headers.get('etag') ?? '';
      const again = await fetch(`${base}/crl/internal.crl`, { headers: { 'if-none-match': etag } });
      assert.equal(again.status, 304);
      assert.equal((await again.arrayBuffer()).byteLength, 0);
      const certificate = await fetch(`${base}/crl/internal.cer`);
      assert.equal(certificate.headers.get('content-type'), 'application/pkix-cert');
      await certificate.arrayBuffer();
    }
  });

  it('is the only thing served on its port', async () => {
    for (const path of [
      '/',
      '/trpc/status.overview',
      '/healthz',
      '/crl/other.crl',
      '/crl/../crl/x.crl',
      '/crl/%2e%2e',
    ]) {
      const response = await fetch(`${crlServer}${path}`);
      assert.equal(response.status, 404, path);
      assert.equal(await response.text(), 'Not found.\n');
    }
    const posted = await fetch(`${crlServer}/crl/internal.crl`, { method: 'POST', body: 'x' });
    assert.equal(posted.status, 404);
    await posted.arrayBuffer();
  });
});
