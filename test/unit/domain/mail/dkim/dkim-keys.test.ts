/** The DKIM keys of a mail domain: generation, activation, rotation and revocation. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { type DkimEvent, type DkimKey, dkimDecider } from '#domain/mail/dkim/dkim-keys.ts';
import { specification } from '#test/unit/domain/specification.ts';

const { given } = specification(dkimDecider);
const buildKeys = (name: string): DkimKey[] => [
  { algorithm: 'rsa-sha256', selector: name, keyId: `${name}-1`, publicKey: 'MAA' },
  { algorithm: 'ed25519-sha256', selector: `${name}-ed`, keyId: `${name}-2`, publicKey: 'MAA' },
];
const keysMadeEvent = (name: string): DkimEvent => ({
  type: 'DkimKeysMade',
  name,
  keys: buildKeys(name),
  at: 1,
});
const signingBegunEvent = (name: string): DkimEvent => ({ type: 'DkimSigningBegun', name, at: 2 });
const statuses = (...history: DkimEvent[]): string[] =>
  given(...history)
    .state()
    .map(({ name, status }) => `${name} ${status}`);

describe('the DKIM keys of a mail domain', () => {
  it('are generated, and sign once an operator activates them', () => {
    given()
      .when({ type: 'CreateDkimKeys', name: 'a', keys: buildKeys('a'), at: 1 })
      .records(keysMadeEvent('a'));
    given(keysMadeEvent('a'))
      .when({ type: 'SignWithDkimKeys', name: 'a', at: 2 })
      .records(signingBegunEvent('a'));
    given(keysMadeEvent('a'), signingBegunEvent('a'))
      .when({ type: 'SignWithDkimKeys', name: 'a', at: 3 })
      .recordsNothing();
  });

  it('are rotated without a gap, and can be reactivated', () => {
    assert.deepEqual(statuses(keysMadeEvent('a'), signingBegunEvent('a'), keysMadeEvent('b')), [
      'a signing',
      'b new',
    ]);
    assert.deepEqual(
      statuses(keysMadeEvent('a'), signingBegunEvent('a'), keysMadeEvent('b'), signingBegunEvent('b')),
      ['a former', 'b signing'],
    );
    assert.deepEqual(
      statuses(
        keysMadeEvent('a'),
        signingBegunEvent('a'),
        keysMadeEvent('b'),
        signingBegunEvent('b'),
        signingBegunEvent('a'),
      ),
      ['a signing', 'b former'],
    );
  });

  it('are refused with a used or malformed selector, or while other new keys await activation', () => {
    const create = { type: 'CreateDkimKeys', name: 'a', keys: buildKeys('a'), at: 9 } as const;
    given(keysMadeEvent('a'), { type: 'DkimKeysRevoked', name: 'a', at: 2 })
      .when(create)
      .refuses('already-known');
    given(keysMadeEvent('a'))
      .when({ ...create, name: 'b', keys: buildKeys('a') })
      .refuses('already-known');
    given(keysMadeEvent('a'))
      .when({ ...create, name: 'b', keys: buildKeys('b') })
      .refuses('others-wait');
    given()
      .when({ ...create, keys: buildKeys('a b') })
      .refuses('malformed');
  });

  it('stop signing once they are revoked', () => {
    const revoked: DkimEvent = { type: 'DkimKeysRevoked', name: 'a', at: 3 };
    given(keysMadeEvent('a'), signingBegunEvent('a'))
      .when({ type: 'RevokeDkimKeys', name: 'a', at: 3 })
      .records(revoked);
    assert.deepEqual(statuses(keysMadeEvent('a'), signingBegunEvent('a'), revoked), ['a revoked']);
    given(keysMadeEvent('a'), revoked)
      .when({ type: 'SignWithDkimKeys', name: 'a', at: 4 })
      .refuses('revoked');
    given(keysMadeEvent('a'), revoked).when({ type: 'RevokeDkimKeys', name: 'a', at: 4 }).recordsNothing();
    given().when({ type: 'SignWithDkimKeys', name: 'a', at: 4 }).refuses('unknown');
  });

  it('can be deactivated', () => {
    const stop = { type: 'StopDkimSigning', at: 5 } as const;
    given(keysMadeEvent('a'), signingBegunEvent('a'))
      .when(stop)
      .records({ type: 'DkimSigningStopped', at: 5 });
    given(keysMadeEvent('a')).when(stop).recordsNothing();
    assert.deepEqual(
      statuses(keysMadeEvent('a'), signingBegunEvent('a'), { type: 'DkimSigningStopped', at: 5 }),
      ['a former'],
    );
  });
});
