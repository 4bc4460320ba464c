/** The specification of imported user lists. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { encodeEvent } from '#domain/kernel/decider.ts';
import { diffList, entryKey, type ListEntry } from '#domain/users/list-entry.ts';
import { findGroupCycles, withAncestorGroups } from '#domain/users/nested-groups.ts';
import { packEntries, unpackEntries } from '#domain/users/packed-entries.ts';
import { seatLimitSetting, seatUsageWarning } from '#domain/users/seats.ts';
import { type UserListEvent, userListDecider } from '#domain/users/user-list.ts';
import { specification } from '../specification.ts';

const entry = (name: string, given: Partial<ListEntry> = {}): ListEntry => ({
  name,
  also: [],
  attributes: {},
  groups: [],
  ...given,
});
const jo = entry('jo@example.org', { attributes: { department: ['HR'] }, groups: ['Board'] });

describe('a user list', () => {
  const { given } = specification(userListDecider);
  const importing = {
    type: 'ImportUserList',
    list: 'Staff',
    kind: 'people',
    version: 0,
    set: [jo],
    gone: [],
    size: 1,
    losing: 0,
    confirmed: false,
    at: 1,
  } as const;
  const imported: UserListEvent = {
    type: 'PeopleListImported',
    list: 'Staff',
    kind: 'people',
    gone: [],
    size: 20,
    at: 1,
    texts: ['department', 'HR', 'Board'],
    entries: [{ name: 'jo@example.org', attributes: [0, 1], groups: [2] }],
  };
  it('is recorded once, with each string stored once', () => {
    given()
      .when({ ...importing, size: 20 })
      .records(imported);
    given(imported)
      .when({ ...importing, version: 1, set: [] })
      .recordsNothing();
  });
  it('needs confirmation to remove more than one in ten users', () => {
    const shrinking = { ...importing, version: 1, set: [], gone: ['jo@example.org'], size: 17, losing: 3 };
    given(imported).when(shrinking).refuses('takes-many');
    const event = { ...imported, gone: shrinking.gone, size: 17, texts: [], entries: [] };
    given(imported)
      .when({ ...shrinking, confirmed: true })
      .records(event);
    given(imported)
      .when({ ...shrinking, losing: 2 })
      .records(event);
  });
  it('rejects a change based on an outdated version, or from the other kind of file', () => {
    given(imported).when(importing).refuses('list-changed');
    given(imported)
      .when({ ...importing, version: 1, kind: 'groups' })
      .refuses('list-of-other-kind');
  });
  it('can be removed and created again', () => {
    const removed: UserListEvent = { type: 'PeopleListRemoved', at: 2 };
    given(imported).when({ type: 'RemoveUserList', at: 2 }).records(removed);
    given(imported, removed).when({ type: 'RemoveUserList', at: 3 }).recordsNothing();
    given(imported, removed)
      .when({ ...importing, kind: 'groups', version: 2, size: 20 })
      .records({ ...imported, kind: 'groups' });
  });
  it('round-trips in chunks that fit into an event', () => {
    const entries = Array.from({ length: 20_000 }, (_, n) =>
      entry(`person.${n}@example.org`, {
        also: [`cn=person ${n},ou=staff,dc=example,dc=org`],
        attributes: { department: [`Dept ${n % 50}`], title: [`Title ${n % 900}`], constructor: ['x', 'y'] },
        groups: [`Group ${n % 300}`, 'All staff'],
      }),
    );
    const decision = userListDecider.decide({ ...importing, set: entries }, userListDecider.initialState);
    assert.ok(decision.kind === 'accepted' && decision.events.length > 1);
    for (const event of decision.events)
      assert.ok(encodeEvent(userListDecider, event).payload.length < 1024 * 1024);
    assert.deepEqual(packEntries(entries, 500_000).flatMap(unpackEntries), entries);
  });
});

describe('the changes from a new file', () => {
  const before = new Map([jo, entry('ann@example.org')].map((item) => [entryKey(item.name), item]));
  const NO_CHANGE = { addedCount: 0, changedCount: 0, gone: [], losing: [] };
  const diffTo = (...after: ListEntry[]) => {
    const { added, changed, gone, losing } = diffList(before, after);
    return { addedCount: added.length, changedCount: changed.length, gone, losing };
  };
  it('are the added, changed and removed users', () => {
    assert.deepEqual(diffTo(jo, entry('ann@example.org')), NO_CHANGE);
    assert.deepEqual(diffTo(jo, entry('new@example.org')), {
      ...NO_CHANGE,
      addedCount: 1,
      gone: ['ann@example.org'],
      losing: ['ann@example.org'],
    });
    assert.deepEqual(diffList(before, [jo], { isPartial: true }).gone, []);
  });
  it('count a missing column as a loss, but not a move to another group', () => {
    const ann = entry('ann@example.org');
    const moved = { ...jo, attributes: { department: ['Sales'] }, groups: ['Sales team'] };
    assert.deepEqual(diffTo(moved, ann), { ...NO_CHANGE, changedCount: 1 });
    assert.deepEqual(diffTo({ ...jo, groups: [] }, ann), {
      ...NO_CHANGE,
      changedCount: 1,
      losing: ['jo@example.org'],
    });
    const inTwoGroups = new Map([['x', entry('x', { groups: ['All', 'Board'] })]]);
    const countLosing = (...groups: string[]) =>
      diffList(inTwoGroups, [entry('x', { groups })]).losing.length;
    assert.equal(countLosing('All'), 1);
    assert.equal(countLosing('all', 'BOARD'), 0);
    assert.equal(countLosing('All', 'HR'), 0);
    assert.equal(countLosing('HR'), 0);
    assert.deepEqual(diffTo({ ...jo, attributes: {} }, ann), {
      ...NO_CHANGE,
      changedCount: 1,
      losing: ['jo@example.org'],
    });
  });
});

describe('nested groups', () => {
  const parentGroups: Record<string, string[]> = {
    board: ['Management'],
    management: ['All', 'Board'],
    all: [],
  };
  const getGroups = (key: string): string[] => parentGroups[key] ?? [];
  it('are resolved completely, and a cycle is stopped and reported', () => {
    assert.deepEqual(withAncestorGroups(['Board'], getGroups), ['All', 'Board', 'Management']);
    assert.deepEqual(findGroupCycles(['Board', 'Management', 'All'], getGroups), [['Board', 'Management']]);
    assert.deepEqual(
      findGroupCycles(['A'], () => ['A']),
      [['A']],
    );
  });
});

describe('the number of seats', () => {
  const { given } = specification(seatLimitSetting);
  it('is set once, and may be unset', () => {
    const chosen = { type: 'SeatLimitChosen', limit: 100, at: 1 } as const;
    given().when({ value: 100, at: 1 }).records(chosen);
    given(chosen).when({ value: 100, at: 2 }).recordsNothing();
    given(chosen).when({ value: null, at: 2 }).records({ type: 'SeatLimitChosen', limit: null, at: 2 });
    given().when({ value: 0, at: 2 }).refuses('malformed');
  });
  it('causes a warning from 90% of the limit, and another above the limit', () => {
    const warningAt = (taken: number) => seatUsageWarning({ taken, limit: 100 });
    assert.equal(warningAt(89), null);
    assert.equal(warningAt(90), 'nearly');
    assert.equal(warningAt(100), 'nearly');
    assert.equal(warningAt(101), 'exceeded');
    assert.equal(seatUsageWarning({ taken: 1e6, limit: null }), null);
  });
});
