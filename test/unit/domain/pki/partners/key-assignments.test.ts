/** Assigning keys to addresses that they do not name, and subaddress tags. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { keyAssignmentDecider, stripSubaddress } from '#domain/pki/partners/key-assignments.ts';
import { KeyAssignmentsProjection } from '#projections/key-assignments.ts';
import { recordEvents } from '#test/support/projections/history.ts';
import { specification } from '#test/unit/domain/specification.ts';

const target = 'company.example';
const key = `smime/${'ab'.repeat(32)}`;

describe('a domain key', () => {
  const { given } = specification(keyAssignmentDecider);
  const assigned = { type: 'KeyAssigned', target, key, at: 1 } as const;

  it('is assigned once, and can be unassigned', () => {
    given().when({ type: 'AssignKey', target, key, at: 1 }).records(assigned);
    given(assigned).when({ type: 'AssignKey', target, key, at: 2 }).recordsNothing();
    given(assigned)
      .when({ type: 'UnassignKey', target, key, at: 2 })
      .records({ type: 'KeyUnassigned', target, key, at: 2 });
    given().when({ type: 'UnassignKey', target, key, at: 2 }).refuses('unknown');
  });

  it('has lower priority than an assignment to a single address', () => {
    const projection = new KeyAssignmentsProjection();
    const assignedToAddress = {
      type: 'KeyAssigned',
      target: 'Anna@company.example',
      key: 'smime/cd',
      at: 5,
    } as const;
    const history = recordEvents(
      { reach: target, event: assigned },
      { reach: 'anna@company.example', event: assignedToAddress },
    );
    for (const event of history) projection.apply(event);
    assert.deepEqual(projection.listAssignedKeys('anna@company.example', true), [
      { key: 'smime/cd', since: 5 },
      { key, since: 0 },
    ]);
    assert.deepEqual(projection.listAssignedKeys('anna@company.example', false), [
      { key: 'smime/cd', since: 5 },
    ]);
    assert.deepEqual(projection.listTargets(key), [target]);
  });
});

describe('removing a subaddress tag', () => {
  it('cuts the local part at the first separator', () => {
    assert.equal(stripSubaddress('bob.miller+invoice@x.example', '+'), 'bob.miller@x.example');
    assert.equal(stripSubaddress('bob+a+b@x.example', '+'), 'bob@x.example');
    assert.equal(stripSubaddress('bob-list@x.example', '-'), 'bob@x.example');
  });

  it('returns null if there is no tag, nothing before it, or no separator for the domain', () => {
    for (const address of ['bob@x.example', '+tag@x.example', '"a+b c"@x.example', 'bob@x+y.example'])
      assert.equal(stripSubaddress(address, '+'), null, address);
    assert.equal(stripSubaddress('bob+tag@x.example', 'none'), null);
    assert.equal(stripSubaddress('anna-maria@x.example', '+'), null);
  });
});
