/**
 * CRLs stored as local files: which ones apply, and what happens when one is replaced or damaged.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import pino from 'pino';
import { checkCertificateStatus } from '#node/pki/revocation/certificate-status.ts';
import { createCrlCache } from '#node/pki/revocation/crl-cache.ts';
import { KnownCas } from '#node/pki/revocation/known-cas.ts';
import { createLocalCrls } from '#node/pki/revocation/local-crls.ts';
import { createOcspClient } from '#node/pki/revocation/ocsp-client.ts';
import {
  DAY,
  NOW,
  pem,
  root,
  userCertificate,
} from '#test/support/node/formats/crypto/x509/build-certificate.ts';
import { type CrlShape, makeCrl } from '#test/support/node/formats/crypto/x509/build-crl.ts';
import { NO_FOLDER } from '#test/support/node/pki/revocation/local-validation.ts';

const folder = mkdtempSync(join(tmpdir(), 'sealgate-lists-'));
after(() => rmSync(folder, { recursive: true }));
let nowMs = NOW;
const clock = (): number => nowMs;
const failToFetch = async () => ({ kind: 'failed', detail: 'no network' }) as const;
const ports = {
  knownCas: new KnownCas(),
  local: createLocalCrls(folder, pino({ level: 'silent' }), clock),
  crls: createCrlCache({ get: failToFetch }, NO_FOLDER, clock),
  responders: createOcspClient({ exchange: failToFetch }, clock),
  nowMs: clock,
};
const ca = root();
const { certificate } = userCertificate(ca);

async function readStatus(): Promise<string> {
  nowMs += 10_000;
  const query = { certificate, issuer: ca.certificate, anchor: ca.certificate, otherCertificates: [] };
  return (await checkCertificateStatus(ports, query, 0)).kind;
}
const writeCrl = (bytes: Uint8Array | string): void => writeFileSync(join(folder, 'ca.crl'), bytes);
const crl = (shape: CrlShape, issuer = ca): Uint8Array => makeCrl(issuer, shape);

describe('a CRL in the folder', () => {
  it('reports good and revoked, in DER and PEM', async () => {
    assert.equal(await readStatus(), 'unknown');
    writeCrl(crl({}));
    assert.equal(await readStatus(), 'good');
    writeCrl(pem(crl({ number: 2, revoked: [certificate] }), 'X509 CRL'));
    assert.equal(await readStatus(), 'revoked');
  });
  it('stays in effect while its file is damaged', async () => {
    writeCrl('not a CRL');
    assert.equal(await readStatus(), 'revoked');
  });
  it('is ignored if it is from another issuer or has expired', async () => {
    writeCrl(crl({}, root()));
    assert.equal(await readStatus(), 'unknown');
    writeCrl(crl({ number: 3, thisUpdateMs: NOW - 9 * DAY }));
    assert.equal(await readStatus(), 'unknown');
  });
});
