/** The revocation status of one certificate while its CA's servers fail, lag or respond slowly. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { readOcspRequest } from '#node/formats/crypto/x509/ocsp-request.ts';
import type { OcspCertStatus } from '#node/formats/crypto/x509/ocsp-response.ts';
import { writeOcspResponse } from '#node/formats/crypto/x509/ocsp-response-writer.ts';
import { checkCertificateStatus } from '#node/pki/revocation/certificate-status.ts';
import { createCrlCache } from '#node/pki/revocation/crl-cache.ts';
import type { CrlStore, StoredCrl } from '#node/pki/revocation/crl-store.ts';
import { createIssuerCache } from '#node/pki/revocation/issuer-cache.ts';
import { createOcspClient } from '#node/pki/revocation/ocsp-client.ts';
import type { ExchangeRequest, ExchangeResult, FetchResult } from '#node/platform/fetch/port.ts';
import { DAY, NOW, root, userCertificate } from '#test/support/node/formats/crypto/x509/build-certificate.ts';
import {
  type CrlShape,
  distributionPoints,
  makeCrl,
} from '#test/support/node/formats/crypto/x509/build-crl.ts';
import { localStatusPorts, NO_FOLDER } from '#test/support/node/pki/revocation/local-validation.ts';
import { aiaExtension } from '#test/support/node/pki/revocation/openssl-responder.ts';

const HOUR_MS = 3_600_000;
const CRL_URL = 'http://ca.example/ca.crl';
const CERTIFICATE_HOLD = 6;
const ca = root();
const access = aiaExtension({ ocsp: 'http://ca.example/ocsp', issuer: 'http://ca.example/ca.cer' });
const { certificate } = userCertificate(ca, { more: [access, distributionPoints({ at: CRL_URL })] });
const GOOD = { kind: 'good' } as const;
const REVOKED = { kind: 'revoked', atMs: NOW - HOUR_MS, reason: 'keyCompromise' } as const;

/** Without `ocsp.status` the responder is down. */
function setUp(waitMs?: number) {
  let nowMs = NOW;
  const ocsp: { status?: OcspCertStatus | undefined; ageMs?: number; delay?: Promise<void> } = {};
  const crls = new Map<string, Uint8Array>();
  const files = new Map<string, StoredCrl>();
  const store: CrlStore = {
    read: async (key) => files.get(key) ?? null,
    write: async (key, octets) => void files.set(key, { octets, fetchedAtMs: nowMs }),
  };
  async function exchange({ body }: ExchangeRequest): Promise<ExchangeResult> {
    const { status, ageMs = 0, delay } = ocsp;
    await delay;
    if (!status) return { kind: 'failed', detail: 'down' };
    const bytes = writeOcspResponse(
      readOcspRequest(body!).ids.map((id) => ({ id, status })),
      { key: ca.key, certificate: ca.certificate, chain: [] },
      { thisUpdateMs: nowMs - ageMs, nextUpdateMs: nowMs + DAY, nonce: null },
    );
    return { kind: 'ok', status: 200, headers: {}, bytes };
  }
  const clock = (): number => nowMs;
  const start = () => ({
    ...localStatusPorts(crls, clock),
    responders: createOcspClient({ exchange }, clock, store, waitMs),
  });
  let ports = start();
  return {
    ocsp,
    publish: (shape: CrlShape) =>
      crls.set(CRL_URL, makeCrl(ca, { thisUpdateMs: nowMs, nextUpdateMs: nowMs + DAY, ...shape })),
    restart() {
      ports = start();
    },
    async statusAfter(ms: number, timeoutMs = 2000) {
      nowMs += ms;
      const query = { certificate, issuer: ca.certificate, anchor: ca.certificate, otherCertificates: [] };
      return (await checkCertificateStatus(ports, query, timeoutMs)).kind;
    },
  };
}

describe('a revocation by OCSP', () => {
  it('persists while the responder is down, against an older CRL, and after a restart', async () => {
    const { ocsp, publish, restart, statusAfter } = setUp();
    publish({ thisUpdateMs: NOW - DAY });
    ocsp.status = REVOKED;
    assert.equal(await statusAfter(0), 'revoked');
    ocsp.status = undefined;
    assert.equal(await statusAfter(HOUR_MS), 'revoked');
    restart();
    assert.equal(await statusAfter(100 * DAY), 'revoked');
  });

  it('is lifted by a newer response only', async () => {
    const { ocsp, restart, statusAfter } = setUp();
    ocsp.status = { ...REVOKED, reason: 'certificateHold' };
    await statusAfter(0);
    Object.assign(ocsp, { status: GOOD, ageMs: DAY });
    assert.equal(await statusAfter(HOUR_MS), 'revoked');
    ocsp.ageMs = 0;
    assert.equal(await statusAfter(HOUR_MS), 'good');
    ocsp.status = undefined;
    restart();
    assert.equal(await statusAfter(0), 'unknown');
  });
});

it('a good OCSP response bridges an outage until its nextUpdate, unless a CRL contradicts it', async () => {
  for (const isListed of [false, true]) {
    const { ocsp, publish, statusAfter } = setUp();
    ocsp.status = GOOD;
    await statusAfter(0);
    ocsp.status = undefined;
    if (isListed) publish({ revoked: [certificate] });
    assert.equal(await statusAfter(HOUR_MS), isListed ? 'revoked' : 'good');
    assert.equal(await statusAfter(DAY), isListed ? 'revoked' : 'unknown');
  }
});

describe('a CRL', () => {
  it('lifts a hold with its next edition', async () => {
    const { publish, statusAfter } = setUp();
    publish({ revoked: [certificate], reason: CERTIFICATE_HOLD, thisUpdateMs: NOW - HOUR_MS });
    assert.equal(await statusAfter(0), 'revoked');
    publish({});
    assert.equal(await statusAfter(HOUR_MS), 'good');
  });

  it('is not replaced by an older edition', async () => {
    const { publish, statusAfter } = setUp();
    publish({});
    await statusAfter(0);
    publish({ thisUpdateMs: NOW - DAY, nextUpdateMs: NOW });
    assert.equal(await statusAfter(HOUR_MS), 'good');
    publish({ revoked: [certificate] });
    assert.equal(await statusAfter(HOUR_MS), 'revoked');
  });

  it('is consulted within a short time limit while the responder is silent', {
    timeout: 30_000,
  }, async (t) => {
    t.mock.timers.enable({ apis: ['setTimeout'] });
    const { ocsp, publish, statusAfter } = setUp();
    ocsp.delay = new Promise(() => {});
    publish({ revoked: [certificate] });
    const status = statusAfter(0, 1000);
    for (const ms of [999, 1]) {
      t.mock.timers.tick(ms);
      await new Promise(setImmediate);
    }
    assert.equal(await status, 'revoked');
  });
});

describe('a response that arrives after the timeout', { timeout: 30_000 }, () => {
  it('is used for the next query if it is an OCSP response', async () => {
    const { ocsp, statusAfter } = setUp(1);
    const slow = Promise.withResolvers<void>();
    Object.assign(ocsp, { status: GOOD, delay: slow.promise });
    assert.equal(await statusAfter(0, 60_000), 'unknown');
    slow.resolve();
    await new Promise(setImmediate);
    assert.equal(await statusAfter(0), 'good');
  });

  it('is used for the next query if it is a CA certificate', async () => {
    const slow = Promise.withResolvers<FetchResult>();
    const fetchIssuerCertificates = createIssuerCache({ get: () => slow.promise }, () => NOW, 1);
    await assert.rejects(fetchIssuerCertificates(certificate.der), /no answer within/);
    slow.resolve({ kind: 'ok', bytes: ca.certificate.der, mediaType: '' });
    await new Promise(setImmediate);
    assert.equal((await fetchIssuerCertificates(certificate.der)).length, 1);
  });
});

it("an LDAP timeout or a web firewall's response makes a CA certificate unavailable, not missing", async () => {
  for (const [issuer, response] of [
    ['ldap://ca.example/cn=ca?cACertificate', { kind: 'timeout', detail: 'silent' }],
    ['http://ca.example/ca.cer', { kind: 'failed', detail: 'status 202', status: 202 }],
  ] as const) {
    const { der } = userCertificate(ca, { more: [aiaExtension({ issuer })] }).certificate;
    await assert.rejects(createIssuerCache({ get: async () => response }, () => NOW)(der), {
      code: 'issuer-unavailable',
    });
  }
});

describe('a CRL that is published by LDAP and by HTTP', () => {
  const LDAP_URL = 'ldap://ca.example/cn=CA?certificateRevocationList';
  const withTwoDistributionPoints = userCertificate(ca, {
    more: [distributionPoints({ at: LDAP_URL }, { at: CRL_URL })],
  }).certificate;
  const crlResponse = async (shape: CrlShape): Promise<FetchResult> => ({
    kind: 'ok',
    bytes: makeCrl(ca, shape),
    mediaType: '',
  });
  async function statusWith(ldap: Promise<FetchResult>, http: Promise<FetchResult>): Promise<string> {
    const crls = createCrlCache({ get: ({ url }) => (url === LDAP_URL ? ldap : http) }, NO_FOLDER, () => NOW);
    const query = {
      certificate: withTwoDistributionPoints,
      issuer: ca.certificate,
      anchor: ca.certificate,
      otherCertificates: [],
    };
    const ports = { ...localStatusPorts(new Map(), () => NOW), crls };
    return (await checkCertificateStatus(ports, query, 60_000)).kind;
  }

  it('does not delay a message when a firewall drops LDAP', { timeout: 8000 }, async (t) => {
    const ldap = Promise.withResolvers<FetchResult>();
    t.after(() => ldap.resolve({ kind: 'timeout', detail: 'dropped' }));
    assert.equal(await statusWith(ldap.promise, crlResponse({})), 'good');
  });

  it('is taken from LDAP if that is newer, or if HTTP fails', async () => {
    const newer = crlResponse({ revoked: [withTwoDistributionPoints], thisUpdateMs: NOW });
    assert.equal(await statusWith(newer, crlResponse({})), 'revoked');
    assert.equal(
      await statusWith(crlResponse({}), Promise.resolve({ kind: 'failed', detail: 'down' })),
      'good',
    );
  });
});
