/** The index of the log gives the same results after it is saved and reloaded. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { deserialize, serialize } from 'node:v8';
import { toBase64Url } from '#domain/kernel/canonical-json.ts';
import { LogIndex, type SavedLogIndex } from '#node/pki/revocation/log-index.ts';
import { DAY, NOW, root, userCertificate } from '#test/support/node/formats/crypto/x509/build-certificate.ts';
import { makeCrl } from '#test/support/node/formats/crypto/x509/build-crl.ts';
import { certificateImported, recordEvents } from '#test/support/projections/history.ts';

const PARTNERS = 5_000;
const FIRST_CERTIFICATE_POSITION = 5; // After the four events of the CA.

const ca = root();
const ann = userCertificate(ca).certificate;
const ben = userCertificate(ca).certificate;
const { sha256, der, notAfterMs } = ca.certificate;
const facts = {
  authorityId: 'internal',
  keyId: 'k',
  sha256,
  der: toBase64Url(der),
  subject: '',
  notAfter: notAfterMs,
};
const crlIssued = (number: number) => ({
  authority: 'internal',
  event: {
    type: 'CrlIssued' as const,
    number,
    thisUpdate: NOW,
    nextUpdate: NOW + DAY,
    der: toBase64Url(makeCrl(ca, { number, thisUpdateMs: NOW - DAY })),
    at: NOW,
  },
});
const revoked = {
  type: 'SerialRevoked',
  serial: ben.serial,
  reason: 'superseded',
  notAfter: notAfterMs,
  at: NOW,
} as const;

function buildIndex(): LogIndex {
  const index = new LogIndex();
  const history = recordEvents(
    {
      authority: 'internal',
      event: { type: 'AuthorityCreated', ...facts, crlUrl: 'http://ca.example/', at: NOW },
    },
    crlIssued(1),
    crlIssued(2),
    { authority: 'internal', event: revoked },
    ...Array.from({ length: PARTNERS }, (_, i) => certificateImported(`c${i}`, { serial: i.toString(16) })),
  );
  for (const event of history) index.apply(event);
  return index;
}

function saveAndRestore(index: LogIndex): LogIndex {
  const restored = new LogIndex();
  restored.restore(deserialize(serialize(index.save())) as SavedLogIndex);
  return restored;
}

describe('the index of the log', () => {
  for (const [when, index] of Object.entries({
    'after replaying the log': buildIndex(),
    'after a restore': saveAndRestore(buildIndex()),
  })) {
    it(`reports which of the gateway's certificates are revoked, ${when}`, () => {
      const status = (certificate: typeof ann) => index.knownCas.getStatus(certificate, ca.certificate, NOW);
      assert.equal(status(ann)?.kind, 'good');
      assert.deepEqual(status(ben), { kind: 'revoked', atMs: NOW, reason: 'superseded' });
      assert.equal(index.knownCas.getStatus(ann, root().certificate, NOW), null);
    });
    it(`finds each certificate by its serial number, ${when}`, () => {
      for (let i = 0; i < PARTNERS; i++) {
        const found = [...index.certificates.find(i.toString(16))];
        assert.ok(found.includes(BigInt(FIRST_CERTIFICATE_POSITION + i)), `${i}: ${found}`);
      }
      assert.deepEqual([...index.certificates.find('ffffff')], []);
    });
  }
  it("keeps only a CA's newest CRL", () => {
    // The creation of the CA, its second CRL and the revocation.
    assert.equal(buildIndex().save().events.length, 3);
  });
});
