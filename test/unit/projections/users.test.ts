/** The projections of users, mail domains and operators. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { MailDomainSettings } from '#domain/users/mail-domain.ts';
import { OperatorsProjection } from '#projections/operators.ts';
import { UsersProjection } from '#projections/users.ts';
import { recordEvents, type TestEvent } from '#test/support/projections/history.ts';

const settings: MailDomainSettings = {
  enrolAtFirstNeed: true,
  certificatesPerPerson: 'two',
  language: 'de',
};
const domainAdded = (at: number): TestEvent => ({
  domain: 'example.org',
  event: { type: 'MailDomainAdded', domain: 'example.org', settings, at },
});
const enrolledEvent = (address: string, at: number): TestEvent => ({
  person: address,
  event: { type: 'PersonEnrolled', address, name: 'Alice', language: 'de', at },
});

function usersAfter(...testEvents: TestEvent[]): UsersProjection {
  const projection = new UsersProjection({ listPseudonyms: () => [] });
  for (const event of recordEvents(...testEvents)) projection.apply(event);
  return projection;
}

describe('the mail domains', () => {
  it('are found by address, ignoring case', () => {
    const projection = usersAfter(domainAdded(10));
    assert.deepEqual(projection.findDomain('Alice@EXAMPLE.org')?.settings, settings);
    assert.equal(projection.findDomain('alice@sub.example.org'), null);
    assert.deepEqual(
      [...projection.domains()].map(({ domain, sinceMs }) => ({ domain, sinceMs })),
      [{ domain: 'example.org', sinceMs: 10 }],
    );
  });
  it('have the new settings after a change', () => {
    const changed = { ...settings, certificatesPerPerson: 'one' as const };
    const projection = usersAfter(domainAdded(10), {
      domain: 'example.org',
      event: { type: 'MailDomainChanged', settings: changed, at: 20 },
    });
    assert.deepEqual(projection.findDomain('a@example.org')?.settings, changed);
  });
  it('are gone when removed', () => {
    const projection = usersAfter(domainAdded(10), {
      domain: 'example.org',
      event: { type: 'MailDomainRemoved', at: 20 },
    });
    assert.equal(projection.findDomain('a@example.org'), null);
    assert.deepEqual([...projection.domains()], []);
  });
});

describe('the users', () => {
  it('have a row from enrolment to removal', () => {
    const history = [enrolledEvent('alice@example.org', 10), enrolledEvent('bert@example.org', 20)];
    assert.equal(usersAfter(...history).findEnrolled('ALICE@example.org')?.sinceMs, 10);
    const projection = usersAfter(...history, {
      person: 'alice@example.org',
      event: { type: 'PersonRemoved', at: 30 },
    });
    assert.equal(projection.findEnrolled('alice@example.org'), null);
    assert.deepEqual(
      [...projection.listEnrolledUsers()].map((user) => user.address),
      ['bert@example.org'],
    );
  });
  it('carry their most recently provisioned keys', () => {
    const openPgp = { keyId: 'k2', fingerprint: 'f2', notAfter: null };
    const projection = usersAfter(
      enrolledEvent('alice@example.org', 10),
      {
        person: 'alice@example.org',
        event: { type: 'PersonEquippedWithOpenPgp', openPgp: { ...openPgp, keyId: 'k1' }, at: 20 },
      },
      { person: 'alice@example.org', event: { type: 'PersonEquippedWithOpenPgp', openPgp, at: 30 } },
    );
    assert.deepEqual(projection.findEnrolled('alice@example.org')?.openPgp, openPgp);
  });
});

describe('the operators', () => {
  it('have roles, a hash for sign-in, and stay in the list when disabled', () => {
    const projection = new OperatorsProjection();
    const history = recordEvents(
      {
        operator: 'otto',
        event: {
          type: 'OperatorAdded',
          operatorId: 'otto',
          name: 'Otto',
          passwordHash: 'hash 1',
          mustChange: true,
          roles: ['auditor'],
          at: 10,
        },
      },
      { operator: 'otto', event: { type: 'OperatorRolesChanged', roles: ['ca-operator'], at: 20 } },
      {
        operator: 'otto',
        event: { type: 'OperatorPasswordChanged', passwordHash: 'hash 2', mustChange: false, at: 30 },
      },
      { operator: 'otto', event: { type: 'OperatorDisabled', at: 40 } },
    );
    for (const event of history) projection.apply(event);
    assert.deepEqual(projection.get('otto'), {
      status: 'disabled',
      operatorId: 'otto',
      name: 'Otto',
      passwordHash: 'hash 2',
      mustChange: false,
      roles: ['ca-operator'],
      createdAtMs: 10,
      passwordChangedAtMs: 30,
    });
    assert.equal([...projection.all()].length, 1);
    assert.equal(projection.get('nobody'), null);
  });
});
