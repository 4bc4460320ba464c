/** A time stamp in a signature determines when the certificate had to be valid. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { toBase64Url } from '#domain/kernel/canonical-json.ts';
import { generalizedTime } from '#node/formats/crypto/asn1/der-writer.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import { signDetached } from '#node/formats/crypto/cms/sign.ts';
import { toCertificateDetails } from '#node/formats/crypto/x509/certificate-facts.ts';
import { createCertificateValidator } from '#node/pki/validation/certificate-validator.ts';
import { ReadModels } from '#projections/read-models.ts';
import {
  createTimeStamp,
  timeStampCertificate,
} from '#test/integration/node/formats/crypto/time-stamp/build-time-stamp.ts';
import {
  DAY,
  extension,
  root,
  softwareSigner,
  type TestCertificate,
  userCertificate,
} from '#test/support/node/formats/crypto/x509/build-certificate.ts';
import {
  type CrlShape,
  distributionPoints,
  makeCrl,
} from '#test/support/node/formats/crypto/x509/build-crl.ts';
import { localValidation } from '#test/support/node/pki/revocation/local-validation.ts';
import { recordEvents } from '#test/support/projections/history.ts';
import {
  bob,
  buildMessage,
  clearSigned,
  type DecryptionStage,
  decryptionStage,
  type MessageSummary,
} from './decryption-stage.ts';

const PART = 'Content-Type: text/plain\r\n\r\nhello alice\r\n';
const nowMs = Date.now();
const validity = { notBefore: nowMs - 900 * DAY, notAfter: nowMs + 900 * DAY };
const rootCa = root({ name: 'Root', ...validity });
const untrustedRoot = root({ name: 'Stranger', ...validity });
const tsa = timeStampCertificate(rootCa, validity);
/** Expired yesterday. */
const expired = userCertificate(rootCa, { mail: [bob], notBefore: nowMs - 400 * DAY, notAfter: nowMs - DAY });
const current = userCertificate(rootCa, { mail: [bob], ...validity });

/** The certificates below were revoked yesterday. Reason 5 is cessationOfOperation, and 1 is keyCompromise (RFC 5280 §5.3.1). */
const CRL_BASE_URL = 'http://ca.example/';
const crls = new Map<string, Uint8Array>();
function createRevoked(name: string, crlShape: CrlShape): TestCertificate {
  const created = userCertificate(rootCa, {
    mail: [bob],
    more: [distributionPoints({ at: CRL_BASE_URL + name })],
    ...validity,
  });
  const at = { thisUpdateMs: Math.floor(nowMs / 1000) * 1000 - DAY };
  crls.set(CRL_BASE_URL + name, makeCrl(rootCa, { revoked: [created.certificate], ...at, ...crlShape }));
  return created;
}
const ceased = createRevoked('left', { reason: 5 });
const stolen = createRevoked('stolen', { reason: 1 });
const invalid = createRevoked('invalid', {
  reason: 5,
  moreOfEntry: [extension(OID.invalidityDate, generalizedTime(nowMs - 3 * DAY))],
});

/** Revoked yesterday by a local operator; its CA does not list it. */
const withdrawn = userCertificate(rootCa, { mail: [bob], ...validity });

function modelsTrusting({ certificate }: TestCertificate): ReadModels {
  const { sha256, der, notAfterMs: notAfter } = certificate;
  const facts = { sha256, der: toBase64Url(der), subject: '', notAfter, at: nowMs };
  const models = new ReadModels();
  const withdrawnCertificate = withdrawn.certificate;
  const events = recordEvents(
    { anchor: sha256, event: { type: 'TrustAnchorAdded', ...facts } },
    {
      certificate: withdrawnCertificate.sha256,
      event: {
        type: 'CertificateImported',
        origin: 'operator',
        ...toCertificateDetails(withdrawnCertificate, null),
        at: nowMs - 9 * DAY,
      },
    },
    {
      certificate: withdrawnCertificate.sha256,
      event: { type: 'CertificateRevoked', reason: 'superseded', at: nowMs - DAY },
    },
  );
  for (const event of events) models.apply(event);
  return models;
}

let stage: DecryptionStage;
before(async () => {
  const validator = createCertificateValidator(
    modelsTrusting(rootCa),
    localValidation(() => nowMs, crls),
    () => nowMs,
  );
  stage = await decryptionStage((query) => validator.validateSigner(query));
});
after(() => stage?.remove());

type Stamp = (signature: Uint8Array) => Promise<Uint8Array>;

async function receiveSigned(signer: TestCertificate, requestTimeStamp?: Stamp): Promise<MessageSummary> {
  const signature = await signDetached([Buffer.from(PART)], {
    certificate: signer.certificate,
    scheme: { scheme: 'ecdsa', hash: 'sha256' },
    sign: softwareSigner(signer.key),
    signingTimeMs: nowMs - 30 * DAY,
    otherCertificates: [],
    encryptionCertificate: null,
    ...(requestTimeStamp && { requestTimeStamp }),
  });
  return stage.read(buildMessage(clearSigned(PART, signature)));
}

const stampedAt =
  (atMs: number, by = tsa): Stamp =>
  (signature) =>
    createTimeStamp(by, signature, atMs);

describe('a signature whose certificate has expired', () => {
  it('is not valid by itself', async () => {
    const result = await receiveSigned(expired);
    assert.equal(result.version.verdict.problem, 'expired');
    assert.doesNotMatch(result.report, /timestamp/);
  });

  it('is valid with a time stamp from before the expiry', async () => {
    const result = await receiveSigned(expired, stampedAt(nowMs - 2 * DAY));
    assert.equal(result.status, 'verified', result.report);
    const at = new Date(nowMs - 2 * DAY).toISOString();
    assert.match(
      result.report,
      new RegExp(`Signed no later than ${at.slice(0, 10)} ${at.slice(11, 16)} UTC`),
    );
    assert.match(result.statusLine, new RegExp(`time-stamp=${at.slice(0, 19)}`));
    assert.match(result.statusLine, /revocation=unchecked/, 'CRLs omit expired certificates');
  });

  it('is not valid with a time stamp from after the expiry', async () => {
    const result = await receiveSigned(expired, stampedAt(nowMs - 1000));
    assert.equal(result.version.verdict.problem, 'expired');
    assert.match(result.report, /not valid at that time\. Signed no later than /);
  });

  it('is not valid with an untrusted time stamp, and the recipient is told', async () => {
    const result = await receiveSigned(
      expired,
      stampedAt(nowMs - 2 * DAY, timeStampCertificate(untrustedRoot, validity)),
    );
    assert.equal(result.version.verdict.problem, 'expired');
    assert.match(result.report, /timestamp in the signature is from CN=Clock, which is not trusted here/);
    assert.match(result.statusLine, /time-stamp=not-trusted/);
  });

  it('is not valid with a time stamp from a mail signing certificate', async () => {
    const result = await receiveSigned(expired, stampedAt(nowMs - 2 * DAY, current));
    assert.equal(result.version.verdict.problem, 'expired');
    assert.equal(result.version.verdict.timeStamp?.outcome, 'not-trusted');
  });
});

describe('a signature whose certificate was revoked', () => {
  it('is valid with a time stamp from before the revocation, and the recipient is told of both', async () => {
    const day = new Date(nowMs - DAY).toISOString().slice(0, 10);
    for (const signer of [ceased, withdrawn]) {
      const result = await receiveSigned(signer, stampedAt(nowMs - 2 * DAY));
      assert.equal(result.status, 'verified', result.report);
      assert.match(result.report, new RegExp(`no later than.*revoked later, on ${day}`));
      assert.match(result.statusLine, /revocation=later/);
    }
  });

  const invalidCases: Readonly<Record<string, [TestCertificate, Stamp?]>> = {
    'without a time stamp': [ceased],
    'with a time stamp from after the revocation': [ceased, stampedAt(nowMs - DAY / 2)],
    'with an earlier time stamp, if the key was compromised': [stolen, stampedAt(nowMs - 2 * DAY)],
    'with a time stamp from before the revocation but after the invalidity date': [
      invalid,
      stampedAt(nowMs - 2 * DAY),
    ],
  };
  for (const [description, [signer, stamp]] of Object.entries(invalidCases)) {
    it(`is not valid ${description}`, async () => {
      const result = await receiveSigned(signer, stamp);
      assert.equal(result.version.verdict.problem, 'revoked', result.report);
    });
  }
  it('is valid with a time stamp from before its invalidity date', async () => {
    assert.equal((await receiveSigned(invalid, stampedAt(nowMs - 4 * DAY))).status, 'verified');
  });
});

describe('an invalid time stamp', () => {
  const invalidStamps: Readonly<Record<string, Stamp>> = {
    'over other data': () => createTimeStamp(tsa, Buffer.from('another signature'), nowMs - 2 * DAY),
    'from the future': stampedAt(nowMs + DAY),
    'that is malformed': async () => Buffer.from('3003020101', 'hex'),
  };
  for (const [description, stamp] of Object.entries(invalidStamps)) {
    it(`is reported, and does not affect a valid signature: ${description}`, async () => {
      const result = await receiveSigned(current, stamp);
      assert.equal(result.status, 'verified');
      assert.match(result.report, /The timestamp in the signature is NOT valid\./);
      assert.match(result.statusLine, /time-stamp=wrong/);
      assert.equal((await receiveSigned(expired, stamp)).version.verdict.problem, 'expired');
    });
  }
});
