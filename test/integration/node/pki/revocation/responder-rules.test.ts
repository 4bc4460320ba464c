/**
 * Each rule of RFC 6960 on who may respond and which response counts, with the verdicts of this gateway and of `openssl
 * ocsp`. Where OpenSSL disagrees, the row gives the reason.
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import {
  type CertificateId,
  createCertificateId,
  type OcspRequest,
  readOcspRequest,
  writeOcspRequest,
} from '#node/formats/crypto/x509/ocsp-request.ts';
import type { OcspCertStatus } from '#node/formats/crypto/x509/ocsp-response.ts';
import { writeOcspErrorResponse, writeOcspResponse } from '#node/formats/crypto/x509/ocsp-response-writer.ts';
import { checkCertificateStatus } from '#node/pki/revocation/certificate-status.ts';
import { createOcspClient } from '#node/pki/revocation/ocsp-client.ts';
import {
  type CertificateShape,
  DAY,
  inFolder,
  pem,
  root,
  type TestCertificate,
  userCertificate,
} from '#test/support/node/formats/crypto/x509/build-certificate.ts';
import { distributionPoints, makeCrl } from '#test/support/node/formats/crypto/x509/build-crl.ts';
import { localStatusPorts } from '#test/support/node/pki/revocation/local-validation.ts';
import { aiaExtension } from '#test/support/node/pki/revocation/openssl-responder.ts';

const RESPONDER_CRL_URL = 'http://ca.example/responder.crl';
const nowMs = Math.floor(Date.now() / 1000) * 1000; // `openssl ocsp` can only use the real time.
const validity = { notBefore: nowMs - 10 * DAY, notAfter: nowMs + 10 * DAY };
const ca = root(validity);
const otherCa = root({ name: 'Other CA', ...validity });
const ann = userCertificate(ca, { ...validity, more: [aiaExtension({ ocsp: 'http://ca.example/ocsp' })] });
const ben = userCertificate(ca, validity);

const responderCertificate = (shape: CertificateShape = {}, by = ca): TestCertificate =>
  userCertificate(by, { name: 'Responder', extendedUsage: [OID.ocspSigning], ...validity, ...shape });
const responderWithCrl = responderCertificate({ more: [distributionPoints({ at: RESPONDER_CRL_URL })] });

interface ResponseShape {
  readonly status?: OcspCertStatus;
  readonly id?: CertificateId;
  readonly by?: TestCertificate;
  readonly nonce?: Uint8Array | null;
  readonly fromMs?: number;
  readonly untilMs?: number;
}
type Respond = (request: OcspRequest) => Uint8Array;

const respondWith =
  (shape: ResponseShape = {}): Respond =>
  ({ ids, nonce }) => {
    const { status = { kind: 'good' }, id = ids[0] as CertificateId, by = ca } = shape;
    const { fromMs = nowMs - 60_000, untilMs = nowMs + DAY } = shape;
    const times = { thisUpdateMs: fromMs, nextUpdateMs: untilMs };
    const signer = { key: by.key, certificate: by.certificate, chain: [] };
    return writeOcspResponse([{ id, status }], signer, {
      ...times,
      nonce: shape.nonce === undefined ? nonce : shape.nonce,
    });
  };

type Row = readonly [
  rule: string,
  status: 'good' | 'revoked' | 'unknown',
  respond: Respond,
  opensslDifference?: string,
];

const RESPONSES: readonly Row[] = [
  ['§2.2 good', 'good', respondWith()],
  [
    '§2.2 revoked',
    'revoked',
    respondWith({ status: { kind: 'revoked', atMs: nowMs - DAY, reason: 'superseded' } }),
  ],
  ['§2.2 unknown', 'unknown', respondWith({ status: { kind: 'unknown' } })],
  ['§2.3 try later', 'unknown', () => writeOcspErrorResponse('try-later')],
  ['§2.3 unauthorized', 'unknown', () => writeOcspErrorResponse('unauthorized')],
  [
    '§3.2 about another certificate',
    'unknown',
    respondWith({ id: createCertificateId(ben.certificate, ca.certificate) }),
  ],
  [
    '§3.2 about the same serial number at another CA',
    'unknown',
    respondWith({ id: createCertificateId(ann.certificate, otherCa.certificate) }),
  ],
  ['§3.2 not yet valid', 'unknown', respondWith({ fromMs: nowMs + DAY, untilMs: nowMs + 2 * DAY })],
  ['§3.2 expired', 'unknown', respondWith({ fromMs: nowMs - 2 * DAY, untilMs: nowMs - DAY })],
  ['§4.4.1 with the wrong nonce', 'unknown', respondWith({ nonce: randomBytes(32) })],
  ['§4.4.1 pre-produced, without a nonce', 'good', respondWith({ nonce: null })],
];

const RESPONDERS: readonly Row[] = [
  [
    'a responder that the CA has certified for OCSP signing',
    'good',
    respondWith({ by: responderCertificate() }),
  ],
  [
    'a responder that is certified for another purpose',
    'unknown',
    respondWith({ by: responderCertificate({ extendedUsage: [OID.emailProtection] }) }),
  ],
  [
    'a responder with only anyExtendedKeyUsage',
    'unknown',
    respondWith({ by: responderCertificate({ extendedUsage: [OID.anyExtendedKeyUsage] }) }),
  ],
  [
    'a responder that another CA has certified',
    'unknown',
    respondWith({ by: responderCertificate({}, otherCa) }),
  ],
  ['another CA', 'unknown', respondWith({ by: otherCa })],
  [
    'a responder whose certificate has expired',
    'unknown',
    respondWith({ by: responderCertificate({ notAfter: nowMs - DAY }) }),
  ],
  [
    'a responder whose own CRL is unavailable',
    'unknown',
    respondWith({ by: responderWithCrl }),
    'does not check the responder for revocation',
  ],
];

async function checkStatus(
  respond: Respond,
  crls: ReadonlyMap<string, Uint8Array> = new Map(),
): Promise<string> {
  const exchange = async ({ body }: { readonly body?: Uint8Array | undefined }) => {
    const bytes = respond(readOcspRequest(body ?? new Uint8Array()));
    return { kind: 'ok', status: 200, headers: {}, bytes } as const;
  };
  const clock = (): number => nowMs;
  const ports = { ...localStatusPorts(crls, clock), responders: createOcspClient({ exchange }, clock) };
  const { certificate: issuer } = ca;
  const request = { certificate: ann.certificate, issuer, anchor: issuer, otherCertificates: [] };
  return (await checkCertificateStatus(ports, request, 1000)).kind;
}

function checkWithOpenssl(respond: Respond): string {
  return inFolder((folder) => {
    const file = (name: string, content: string | Uint8Array): string => {
      writeFileSync(join(folder, name), content);
      return join(folder, name);
    };
    const request = writeOcspRequest(createCertificateId(ann.certificate, ca.certificate), randomBytes(16));
    const inputArgs = [
      '-reqin',
      file('request', request),
      '-respin',
      file('response', respond(readOcspRequest(request))),
    ];
    const caFile = file('ca.pem', pem(ca.certificate.der));
    const run = (...args: readonly string[]): string => {
      const allArgs = ['ocsp', ...inputArgs, '-CAfile', caFile, ...args];
      const { stdout, stderr } = spawnSync('openssl', allArgs, { encoding: 'utf8' });
      return stderr + stdout;
    };
    // Given a certificate, it puts its own nonce into the request, so the comparison is made without one.
    if (!/Response verify OK/.test(run())) return 'unknown';
    const output = run('-no_nonce', '-issuer', caFile, '-cert', file('leaf.pem', pem(ann.certificate.der)));
    return (!/times invalid/i.test(output) && /leaf\.pem: (good|revoked)/.exec(output)?.[1]) || 'unknown';
  });
}

for (const [title, rows] of Object.entries({
  'an OCSP response': RESPONSES,
  'the signer of an OCSP response': RESPONDERS,
})) {
  describe(title, () => {
    for (const [rule, status, respond, opensslDifference] of rows) {
      it(`${status}: ${rule}`, async () => {
        assert.equal(await checkStatus(respond), status);
        const output = checkWithOpenssl(respond);
        assert.equal(output !== status, opensslDifference !== undefined, `openssl: ${output}`);
      });
    }
  });
}

it('a response counts while its responder is not revoked', async () => {
  const crlsRevoking = (revoked: readonly TestCertificate['certificate'][]) =>
    new Map([[RESPONDER_CRL_URL, makeCrl(ca, { revoked, thisUpdateMs: nowMs - DAY })]]);
  assert.equal(await checkStatus(respondWith({ by: responderWithCrl }), crlsRevoking([])), 'good');
  assert.equal(
    await checkStatus(respondWith({ by: responderWithCrl }), crlsRevoking([responderWithCrl.certificate])),
    'unknown',
  );
});

it('a responder that rejects nonces is queried once more without one', async () => {
  for (const errorStatus of ['unauthorized', 'malformed-request'] as const) {
    assert.equal(
      await checkStatus((request) =>
        request.nonce ? writeOcspErrorResponse(errorStatus) : respondWith()(request),
      ),
      'good',
    );
    let requests = 0;
    const respondWithError = (): Uint8Array => {
      requests += 1;
      return writeOcspErrorResponse(errorStatus);
    };
    assert.equal(await checkStatus(respondWithError), 'unknown');
    assert.equal(requests, 2);
  }
});
