/** The specifications of the built-in CA and of trust anchors. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  type CaDetails,
  type CaEvent,
  caDecider,
  crlEntries,
  nextCrlNumber,
} from '#domain/pki/certificates/certificate-authority.ts';
import {
  type AnchorDetails,
  type AnchorEvent,
  trustAnchorDecider,
} from '#domain/pki/certificates/trust-anchor.ts';
import { specification } from '#test/unit/domain/specification.ts';

const facts: CaDetails = {
  authorityId: 'internal',
  keyId: 'k1',
  der: 'MAA',
  sha256: 'ab',
  subject: 'CN=CA',
  notAfter: 9_000,
  crlUrl: 'http://gateway.example.org/ca.crl',
};
const created: CaEvent = { type: 'AuthorityCreated', ...facts, at: 1 };
const revoked: CaEvent = {
  type: 'SerialRevoked',
  serial: '0a',
  reason: 'superseded',
  notAfter: 500,
  at: 2,
};
const crl: CaEvent = {
  type: 'CrlIssued',
  number: 1,
  thisUpdate: 3,
  nextUpdate: 10,
  der: 'MAA',
  at: 3,
};

describe('the built-in CA', () => {
  const { given } = specification(caDecider);
  it('is created once', () => {
    given()
      .when({ type: 'CreateAuthority', ...facts, at: 1 })
      .records(created);
    given(created)
      .when({ type: 'CreateAuthority', ...facts, at: 2 })
      .refuses('already-exists');
  });
  it('revokes a serial number once', () => {
    const { type: _, ...entry } = revoked;
    given(created)
      .when({ ...entry, type: 'RevokeSerial' })
      .records(revoked);
    given(created, revoked)
      .when({ ...entry, type: 'RevokeSerial' })
      .recordsNothing();
    given()
      .when({ ...entry, type: 'RevokeSerial' })
      .refuses('unknown');
  });
  it('numbers its CRLs without a gap (RFC 5280 §5.2.3)', () => {
    const { type: _, ...next } = crl;
    given(created)
      .when({ ...next, type: 'RecordCrl' })
      .records(crl);
    given(created, crl)
      .when({ ...next, type: 'RecordCrl' })
      .refuses('crl-number-not-next');
    given(created, crl)
      .when({ ...next, type: 'RecordCrl', number: 2 })
      .records({ ...crl, number: 2 });
    assert.equal(nextCrlNumber(given().state()), 1);
  });
  it('needs a new CRL after its creation and after each revocation', () => {
    const isCrlDueAfter = (...events: CaEvent[]) => {
      const state = given(...events).state();
      return state.status === 'active' && state.crlIsDue;
    };
    assert.equal(isCrlDueAfter(created), true);
    assert.equal(isCrlDueAfter(created, crl), false);
    assert.equal(isCrlDueAfter(created, crl, revoked), true);
  });
  it('lists a serial number until its certificate has expired (RFC 5280 §3.3)', () => {
    const other: CaEvent = { ...revoked, serial: '0b', notAfter: 900, at: 4 };
    const state = given(created, revoked, other).state();
    assert.deepEqual(
      crlEntries(state, 500).map((entry) => entry.serial),
      ['0a', '0b'],
    );
    assert.deepEqual(crlEntries(state, 501), [
      { serial: '0b', reason: 'superseded', notAfter: 900, revokedAt: 4 },
    ]);
    assert.deepEqual(crlEntries(given().state(), 1), []);
  });
  it('lists each of 20,000 revocations', () => {
    let state = caDecider.evolve(caDecider.initialState, created);
    for (let i = 0; i < 20_000; i++) {
      state = caDecider.evolve(state, { ...revoked, serial: i.toString(16) });
    }
    assert.equal(crlEntries(state, 1).length, 20_000);
  });
});

describe('a trust anchor', () => {
  const { given } = specification(trustAnchorDecider);
  const anchor: AnchorDetails = { sha256: 'ab', der: 'MAA', subject: 'CN=Root', notAfter: 100 };
  const added: AnchorEvent = { type: 'TrustAnchorAdded', ...anchor, at: 5 };
  const removed: AnchorEvent = { type: 'TrustAnchorRemoved', at: 6 };
  it('is added by an operator, once', () => {
    given()
      .when({ type: 'AddTrustAnchor', isCa: true, ...anchor, at: 5 })
      .records(added);
    given(added)
      .when({ type: 'AddTrustAnchor', isCa: true, ...anchor, at: 5 })
      .recordsNothing();
  });
  it('must be an unexpired CA certificate', () => {
    given()
      .when({ type: 'AddTrustAnchor', isCa: false, ...anchor, at: 5 })
      .refuses('not-a-ca');
    given()
      .when({ type: 'AddTrustAnchor', isCa: true, ...anchor, at: 101 })
      .refuses('expired');
  });
  it('is removed, and may be added again', () => {
    given(added).when({ type: 'RemoveTrustAnchor', at: 6 }).records(removed);
    given(added, removed).when({ type: 'RemoveTrustAnchor', at: 6 }).recordsNothing();
    given(added, removed)
      .when({ type: 'AddTrustAnchor', isCa: true, ...anchor, at: 5 })
      .records(added);
    given().when({ type: 'RemoveTrustAnchor', at: 6 }).refuses('unknown');
  });
});
