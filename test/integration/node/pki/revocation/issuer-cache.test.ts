/**
 * Fetching issuer certificates from the URL in a certificate: every format that CAs publish, and nothing else.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { createIssuerCache } from '#node/pki/revocation/issuer-cache.ts';
import { parseAllowedRanges } from '#node/platform/fetch/address-guard.ts';
import { guardedGet } from '#node/platform/fetch/guarded-request.ts';
import {
  inFolder,
  intermediateCa,
  openssl,
  pem,
  root,
  userCertificate,
} from '#test/support/node/formats/crypto/x509/build-certificate.ts';
import { aiaExtension } from '#test/support/node/pki/revocation/openssl-responder.ts';

const rootCa = root();
const intermediate = intermediateCa(rootCa, 'Low').certificate;
const crossCertificate = intermediateCa(root({ name: 'Other' }), 'Low').certificate;
const files = new Map<string, Uint8Array | string>();
const requestedUrls: string[] = [];
const loopback = parseAllowedRanges(['127.0.0.0/8']);
const fetchIssuerCertificates = createIssuerCache({ get: (request) => guardedGet(request, loopback) }, () =>
  Date.now(),
);
let server: Server;

before(async () => {
  server = createServer(({ url = '' }, response) => {
    requestedUrls.push(url);
    response.writeHead(files.has(url) ? 200 : 404).end(files.get(url));
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
});
after(() => server?.close());

async function fetchIssuersAt(path: string): Promise<string[]> {
  const issuer = `http://127.0.0.1:${(server.address() as AddressInfo).port}${path}`;
  const found = await fetchIssuerCertificates(
    userCertificate(rootCa, { more: [aiaExtension({ issuer })] }).certificate.der,
  );
  return found.map((der) => Buffer.from(der).toString('hex'));
}
const toHex = (...certificates: { readonly der: Uint8Array }[]): string[] =>
  certificates.map(({ der }) => Buffer.from(der).toString('hex'));

/** Created by OpenSSL, as CAs do. */
function makeP7c(form: 'DER' | 'PEM'): string {
  return inFolder((folder) => {
    const certificates = join(folder, 'certificates.pem');
    writeFileSync(certificates, pem(intermediate.der) + pem(crossCertificate.der));
    const bundle = openssl('crl2pkcs7', '-nocrl', '-certfile', certificates, '-outform', 'PEM');
    return form === 'PEM'
      ? bundle
      : Buffer.from(bundle.replace(/-----.*-----/g, ''), 'base64').toString('latin1');
  });
}

describe('the certificate of an issuer', () => {
  it('is read as DER, PEM and P7C', async () => {
    files.set('/der', intermediate.der);
    files.set('/pem', pem(intermediate.der));
    files.set('/p7c', Buffer.from(makeP7c('DER'), 'latin1'));
    files.set('/p7c.pem', makeP7c('PEM'));
    assert.deepEqual(await fetchIssuersAt('/der'), toHex(intermediate));
    assert.deepEqual(await fetchIssuersAt('/pem'), toHex(intermediate));
    assert.deepEqual((await fetchIssuersAt('/p7c')).sort(), toHex(intermediate, crossCertificate).sort());
    assert.deepEqual((await fetchIssuersAt('/p7c.pem')).sort(), toHex(intermediate, crossCertificate).sort());
  });
  it('is fetched once for all certificates with its URL', async () => {
    files.set('/shared', intermediate.der);
    const concurrent = await Promise.all([fetchIssuersAt('/shared'), fetchIssuersAt('/shared')]);
    const later = await fetchIssuersAt('/shared');
    for (const issuers of [...concurrent, later]) assert.deepEqual(issuers, toHex(intermediate));
    assert.equal(requestedUrls.filter((path) => path === '/shared').length, 1);
  });
  it('is not found if the URL serves a user certificate, a web page or status 404', async () => {
    files.set('/person', userCertificate(rootCa).certificate.der);
    files.set('/page', '<html>moved</html>');
    for (const path of ['/person', '/page', '/gone']) assert.deepEqual(await fetchIssuersAt(path), [], path);
  });
});
