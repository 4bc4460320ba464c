/** Appointing and dismissing a user's delegate. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  type Delegation,
  delegationDecider,
  formsCycle,
  resolveDelegates,
} from '#domain/users/delegation.ts';
import { specification } from '../specification.ts';

const DAY_MS = 86_400_000;
const delegation = (change: Partial<Delegation> = {}): Delegation => ({
  address: 'alice@example.org',
  deputy: 'bob@example.org',
  from: 10 * DAY_MS,
  until: 20 * DAY_MS,
  keepsMail: true,
  withPrivate: false,
  ...change,
});
const { given } = specification(delegationDecider);
const appoint = (change: Partial<Delegation> = {}, at = 1) => ({
  type: 'AppointDelegate' as const,
  ...delegation(change),
  at,
});
const appointed = { type: 'DeputyAppointed' as const, ...delegation(), at: 1 };

describe('a delegate', () => {
  it('is appointed once for a period, and can be replaced', () => {
    given().when(appoint()).records(appointed);
    given(appointed).when(appoint()).recordsNothing();
    given(appointed)
      .when(appoint({ deputy: 'carol@example.org' }, 2))
      .records({ ...appointed, deputy: 'carol@example.org', at: 2 });
  });

  it('must be another user, for a finite period that is not over', () => {
    given()
      .when(appoint({ deputy: 'Alice@example.org' }))
      .refuses('own-deputy');
    given()
      .when(appoint({ until: 10 * DAY_MS }))
      .refuses('no-such-time');
    given()
      .when(appoint({}, 20 * DAY_MS))
      .refuses('no-such-time');
    given()
      .when(appoint({ until: 1000 * DAY_MS }))
      .refuses('no-such-time');
  });

  it('can be removed early', () => {
    given(appointed).when({ type: 'RemoveDelegate', at: 2 }).records({ type: 'DeputyDismissed', at: 2 });
    given(appointed)
      .when({ type: 'RemoveDelegate', at: 20 * DAY_MS })
      .refuses('no-deputy');
    given().when({ type: 'RemoveDelegate', at: 2 }).refuses('no-deputy');
  });

  const lookupIn =
    (...delegations: Delegation[]) =>
    (address: string) =>
      delegations.find((candidate) => candidate.address === address) ?? null;
  const bob = delegation({ address: 'bob@example.org', deputy: 'carol@example.org', withPrivate: true });
  const carol = delegation({ address: 'carol@example.org', deputy: 'alice@example.org' });

  it('receives mail for the whole period, as does the delegate of an absent delegate', () => {
    const delegatesAt = (atMs: number, ...delegations: Delegation[]) =>
      resolveDelegates('alice@example.org', atMs, lookupIn(...delegations)).delegates.map(
        ({ address }) => address,
      );
    assert.deepEqual(delegatesAt(10 * DAY_MS - 1, delegation()), []);
    assert.deepEqual(delegatesAt(10 * DAY_MS, delegation()), ['bob@example.org']);
    assert.deepEqual(delegatesAt(20 * DAY_MS, delegation()), []);
    assert.deepEqual(delegatesAt(15 * DAY_MS, delegation(), bob), ['bob@example.org', 'carol@example.org']);
    assert.deepEqual(
      delegatesAt(15 * DAY_MS, delegation(), bob, carol),
      ['bob@example.org', 'carol@example.org'],
      'circular delegation does not loop',
    );
    const [, last] = resolveDelegates(
      'alice@example.org',
      15 * DAY_MS,
      lookupIn(delegation(), bob),
    ).delegates;
    assert.equal(last?.withPrivate, false, "Alice's private mail is withheld, whatever Bob allows");
  });

  it('is rejected if mail would loop while everyone is absent', () => {
    assert.equal(formsCycle(carol, lookupIn(delegation(), bob)), true);
    assert.equal(formsCycle(carol, lookupIn(delegation(), { ...bob, from: 0, until: 10 * DAY_MS })), false);
    assert.equal(formsCycle(carol, lookupIn(delegation())), false);
  });
});
