/** The projections of the rule set, CAs and trust anchors. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { DEFAULT_RULE_SET } from '#domain/policy/templates/default-rule-set.ts';
import { CaProjection } from '#projections/authorities.ts';
import { PolicyProjection } from '#projections/policy.ts';
import { recordEvents, type TestEvent } from '#test/support/projections/history.ts';

const ruleSet = DEFAULT_RULE_SET;
const draftSaved: TestEvent = { rules: true, event: { type: 'RuleBookDraftSaved', book: ruleSet, at: 10 } };
const published: TestEvent = {
  rules: true,
  event: { type: 'RuleBookPublished', book: ruleSet, at: 20 },
  actor: 'operator/otto',
  reason: 'a new partner',
};

function policyAfter(...testEvents: TestEvent[]): PolicyProjection {
  const projection = new PolicyProjection();
  for (const event of recordEvents(...testEvents)) projection.apply(event);
  return projection;
}

describe('the rule set', () => {
  it('starts as a draft, which has no effect', () => {
    const projection = policyAfter(draftSaved);
    assert.equal(projection.published, null);
    assert.deepEqual(projection.draft, { book: ruleSet, savedAtMs: 10, by: 'operator/anna' });
    assert.equal(projection.version, 1);
  });
  it('records the position, time, operator and reason of its publication', () => {
    const projection = policyAfter(draftSaved, published);
    assert.deepEqual(projection.published, {
      book: ruleSet,
      position: 2n,
      atMs: 20,
      by: 'operator/otto',
      reason: 'a new partner',
    });
    assert.equal(projection.draft, null);
    assert.equal(projection.version, 2);
  });
  it('stays in effect when a later draft is discarded', () => {
    const projection = policyAfter(draftSaved, published, draftSaved, {
      rules: true,
      event: { type: 'RuleBookDraftDiscarded', at: 40 },
    });
    assert.equal(projection.draft, null);
    assert.equal(projection.published?.position, 2n);
    assert.equal(projection.version, 4);
  });
});

const anchor = { sha256: 'aa', der: 'MAA', subject: 'CN=Root', notAfter: 1_000 };
const caCreated: TestEvent = {
  authority: 'internal',
  event: {
    type: 'AuthorityCreated',
    authorityId: 'internal',
    keyId: 'k1',
    der: 'MAA',
    sha256: 'bb',
    subject: 'CN=Ours',
    notAfter: 1_000,
    crlUrl: 'http://crl.example.org/ca.crl',
    at: 10,
  },
};

function casAfter(...testEvents: TestEvent[]): CaProjection {
  const projection = new CaProjection();
  for (const event of recordEvents(...testEvents)) projection.apply(event);
  return projection;
}

describe('trust anchors and CAs', () => {
  it('count an anchor from its addition to its removal', () => {
    const added: TestEvent = { anchor: 'aa', event: { type: 'TrustAnchorAdded', ...anchor, at: 10 } };
    assert.equal([...casAfter(added).anchors()].length, 1);
    const removed = casAfter(added, { anchor: 'aa', event: { type: 'TrustAnchorRemoved', at: 20 } });
    assert.equal([...removed.anchors()].length, 0);
    assert.equal(removed.findAnchor('aa')?.status, 'removed');
    assert.equal(removed.revision, 2);
  });
  it("record a CA's revoked serial numbers and its last CRL", () => {
    const projection = casAfter(
      caCreated,
      {
        authority: 'internal',
        event: { type: 'SerialRevoked', serial: '01', reason: 'superseded', notAfter: 900, at: 20 },
      },
      {
        authority: 'internal',
        event: { type: 'CrlIssued', number: 1, thisUpdate: 30, nextUpdate: 40, der: 'MAA', at: 30 },
      },
    );
    const [ownCa] = [...projection.listActive()];
    assert.equal(ownCa?.revoked?.entry.serial, '01');
    assert.equal(ownCa?.crl?.number, 1);
    assert.equal(ownCa?.crlIsDue, false);
  });
});
