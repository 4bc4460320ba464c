/**
 * Choosing among an address's certificates. A new one never silently replaces the current one, and a bad one never
 * blocks a good one.
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { type Candidate, chooseCandidate } from '#domain/pki/certificates/certificate-selection.ts';

const first: Candidate = {
  id: 'first',
  publicKeyId: 'key-1',
  trust: 'by-path',
  trustSince: 10,
  firstSeen: 1,
  notBefore: 0,
  notAfter: 100,
  revoked: false,
  usages: ['sign', 'encrypt'],
};
const second: Candidate = { ...first, id: 'second', publicKeyId: 'key-2', trustSince: 20, firstSeen: 2 };
const choose = (candidates: readonly Candidate[], at = 50, pathIsGood = (_: Candidate) => true) => {
  const { inUse, conflicts, unusable } = chooseCandidate(candidates, 'encrypt', at, pathIsGood);
  return {
    inUse: inUse?.id ?? null,
    conflicts: conflicts.map((c) => c.id),
    unusable: unusable.map((u) => `${u.candidate.id}: ${u.reason}`),
  };
};

describe('with several certificates for one address', () => {
  it('a new key from outside causes a conflict instead of replacing the one in use', () => {
    assert.deepEqual(choose([first, second]), { inUse: 'first', conflicts: ['second'], unusable: [] });
  });
  it('the operator resolves the conflict by trusting the new one', () => {
    const resolved: Candidate = { ...second, trust: 'trusted' };
    assert.equal(choose([first, resolved]).inUse, 'second');
  });
  it('the operator resolves the conflict by distrusting the old one', () => {
    const distrusted: Candidate = { ...first, trust: 'distrusted' };
    assert.deepEqual(choose([distrusted, second]), {
      inUse: 'second',
      conflicts: [],
      unusable: ['first: distrusted'],
    });
  });
  it('a renewal for the same key is used without a conflict', () => {
    const renewal: Candidate = { ...second, publicKeyId: 'key-1', notAfter: 200 };
    assert.deepEqual(choose([first, renewal]), { inUse: 'second', conflicts: [], unusable: [] });
  });
  it("the operator's latest decision wins", () => {
    const a: Candidate = { ...first, trust: 'trusted' };
    const b: Candidate = { ...second, trust: 'trusted' };
    assert.deepEqual(choose([a, b]), { inUse: 'second', conflicts: [], unusable: [] });
  });
  it('a usable one is chosen although others are revoked, outside their validity, for signing only or untrusted', () => {
    const revoked: Candidate = { ...first, revoked: true };
    const expired: Candidate = { ...first, id: 'expired', notAfter: 49 };
    const early: Candidate = { ...first, id: 'early', notBefore: 51 };
    const signOnly: Candidate = { ...first, id: 'sign-only', usages: ['sign'] };
    const untrusted: Candidate = { ...first, id: 'untrusted', trust: 'untrusted' };
    assert.deepEqual(choose([revoked, expired, early, signOnly, untrusted, second]), {
      inUse: 'second',
      conflicts: [],
      unusable: [
        'first: revoked',
        'expired: expired',
        'early: not-yet-valid',
        'sign-only: wrong-usage',
        'untrusted: not-trusted',
      ],
    });
  });
  it('one with an invalid path is not used', () => {
    assert.deepEqual(choose([first], 50, () => false).unusable, ['first: not-trusted']);
  });
  it('a certificate is valid in its last second (RFC 5280 §4.1.2.5)', () =>
    assert.equal(choose([first], 100).inUse, 'first'));
  it('their order does not matter', async () => {
    const candidate = fc.record({
      id: fc.uuid(),
      publicKeyId: fc.constantFrom('key-1', 'key-2', 'key-3'),
      trust: fc.constantFrom('trusted' as const, 'by-path' as const),
      trustSince: fc.nat(3),
      firstSeen: fc.nat(1_000_000),
      notBefore: fc.constant(0),
      notAfter: fc.constantFrom(100, 200, null),
      revoked: fc.constant(false),
      usages: fc.constant(['encrypt']),
    });
    const several = fc.uniqueArray(candidate, { maxLength: 6, selector: (c) => c.firstSeen });
    const property = fc.property(several, (candidates) => {
      assert.equal(choose(candidates).inUse, choose([...candidates].reverse()).inUse);
      assert.equal(
        choose(candidates).inUse,
        choose(candidates.toSorted((a, b) => a.firstSeen - b.firstSeen)).inUse,
      );
    });
    await fc.assert(property, { seed: 2, numRuns: 300 });
  });
});
