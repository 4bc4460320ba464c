/** The DKIM keys of a mail domain: generation, activation, rotation and revocation. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { type DkimEvent, type DkimKey, dkimDecider } from '#domain/mail/dkim/dkim-keys.ts';
import { specification } from '#test/unit/domain/specification.ts';

const { given } = specification(dkimDecider);
const keysOf = (name: string): DkimKey[] => [
  { algorithm: 'rsa-sha256', selector: name, keyId: `${name}-1`, publicKey: 'MAA' },
  { algorithm: 'ed25519-sha256', selector: `${name}-ed`, keyId: `${name}-2`, publicKey: 'MAA' },
];
const made = (name: string): DkimEvent => ({ type: 'DkimKeysMade', name, keys: keysOf(name), at: 1 });
const begun = (name: string): DkimEvent => ({ type: 'DkimSigningBegun', name, at: 2 });
const statuses = (...history: DkimEvent[]): string[] =>
  given(...history)
    .state()
    .map(({ name, status }) => `${name} ${status}`);

describe('the DKIM keys of a mail domain', () => {
  it('are generated, and sign once an operator activates them', () => {
    given()
      .when({ type: 'CreateDkimKeys', name: 'a', keys: keysOf('a'), at: 1 })
      .records(made('a'));
    given(made('a')).when({ type: 'SignWithDkimKeys', name: 'a', at: 2 }).records(begun('a'));
    given(made('a'), begun('a')).when({ type: 'SignWithDkimKeys', name: 'a', at: 3 }).recordsNothing();
  });

  it('are rotated without a gap, and can be reactivated', () => {
    assert.deepEqual(statuses(made('a'), begun('a'), made('b')), ['a signing', 'b new']);
    assert.deepEqual(statuses(made('a'), begun('a'), made('b'), begun('b')), ['a former', 'b signing']);
    assert.deepEqual(statuses(made('a'), begun('a'), made('b'), begun('b'), begun('a')), [
      'a signing',
      'b former',
    ]);
  });

  it('never reuse a selector, and do not accumulate', () => {
    const again = { type: 'CreateDkimKeys', name: 'a', keys: keysOf('a'), at: 9 } as const;
    given(made('a'), { type: 'DkimKeysRevoked', name: 'a', at: 2 }).when(again).refuses('already-known');
    given(made('a'))
      .when({ ...again, name: 'b', keys: keysOf('a') })
      .refuses('already-known');
    given(made('a'))
      .when({ ...again, name: 'b', keys: keysOf('b') })
      .refuses('others-wait');
    given()
      .when({ ...again, keys: keysOf('a b') })
      .refuses('malformed');
  });

  it('stop signing once they are revoked', () => {
    const revoked: DkimEvent = { type: 'DkimKeysRevoked', name: 'a', at: 3 };
    given(made('a'), begun('a')).when({ type: 'RevokeDkimKeys', name: 'a', at: 3 }).records(revoked);
    assert.deepEqual(statuses(made('a'), begun('a'), revoked), ['a revoked']);
    given(made('a'), revoked).when({ type: 'SignWithDkimKeys', name: 'a', at: 4 }).refuses('revoked');
    given(made('a'), revoked).when({ type: 'RevokeDkimKeys', name: 'a', at: 4 }).recordsNothing();
    given().when({ type: 'SignWithDkimKeys', name: 'a', at: 4 }).refuses('unknown');
  });

  it('can be deactivated', () => {
    const stop = { type: 'StopDkimSigning', at: 5 } as const;
    given(made('a'), begun('a')).when(stop).records({ type: 'DkimSigningStopped', at: 5 });
    given(made('a')).when(stop).recordsNothing();
    assert.deepEqual(statuses(made('a'), begun('a'), { type: 'DkimSigningStopped', at: 5 }), ['a former']);
  });
});
