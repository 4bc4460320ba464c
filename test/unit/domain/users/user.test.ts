/** The specifications of mail domains and users. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { type MailDomainEvent, mailDomainDecider } from '#domain/users/mail-domain.ts';
import { type UserEvent, userDecider } from '#domain/users/user.ts';
import { specification } from '../specification.ts';

describe('a mail domain', () => {
  const { given } = specification(mailDomainDecider);
  const settings = { enrolAtFirstNeed: true, certificatesPerPerson: 'two', language: 'en' } as const;
  const added: MailDomainEvent = { type: 'MailDomainAdded', domain: 'example.org', settings, at: 1 };
  const removed: MailDomainEvent = { type: 'MailDomainRemoved', at: 3 };
  it('is added once', () => {
    given().when({ type: 'AddMailDomain', domain: 'example.org', settings, at: 1 }).records(added);
    given(added)
      .when({ type: 'AddMailDomain', domain: 'example.org', settings, at: 1 })
      .refuses('already-ours');
  });
  it('must be a domain in canonical form', () => {
    for (const domain of [
      'Example.org',
      'localhost',
      'a..b',
      '-a.org',
      'exa mple.org',
      `${'a'.repeat(64)}.org`,
      '',
    ]) {
      given().when({ type: 'AddMailDomain', domain, settings, at: 1 }).refuses('not-a-domain');
    }
  });
  it('changes its settings as a whole', () => {
    const german = { ...settings, language: 'de' as const };
    given(added)
      .when({ type: 'ChangeMailDomain', settings: german, at: 2 })
      .records({ type: 'MailDomainChanged', settings: german, at: 2 });
    given(added).when({ type: 'ChangeMailDomain', settings, at: 2 }).recordsNothing();
    given().when({ type: 'ChangeMailDomain', settings, at: 2 }).refuses('not-ours');
  });
  it('publishes its keys by default', () => {
    given(added).when({ type: 'SetKeyPublication', published: true, at: 2 }).recordsNothing();
    const hidden: MailDomainEvent = { type: 'PublicationChosen', published: false, at: 2 };
    given(added).when({ type: 'SetKeyPublication', published: false, at: 2 }).records(hidden);
    given(added, hidden).when({ type: 'SetKeyPublication', published: false, at: 3 }).recordsNothing();
    given().when({ type: 'SetKeyPublication', published: false, at: 2 }).refuses('not-ours');
  });
  it('can be removed and added again', () => {
    given(added).when({ type: 'RemoveMailDomain', at: 3 }).records(removed);
    given(added, removed).when({ type: 'RemoveMailDomain', at: 3 }).refuses('not-ours');
    given(added, removed)
      .when({ type: 'AddMailDomain', domain: 'example.org', settings, at: 1 })
      .records(added);
  });
});

describe('a user', () => {
  const { given } = specification(userDecider);
  const alice = { address: 'alice@example.org', name: 'Alice', language: 'en' } as const;
  const enrolled: UserEvent = { type: 'PersonEnrolled', ...alice, at: 1 };
  const removed: UserEvent = { type: 'PersonRemoved', at: 9 };
  const key = { keyId: 'k1', certificate: 'ab' };
  const smime = { signature: key, encryption: key, notAfter: 100 };
  it('is enrolled once', () => {
    given()
      .when({ type: 'EnrolPerson', ...alice, at: 1 })
      .records(enrolled);
    given(enrolled)
      .when({ type: 'EnrolPerson', ...alice, at: 2 })
      .recordsNothing();
  });
  it('has an address, and a name without control characters', () => {
    given()
      .when({ type: 'EnrolPerson', ...alice, address: 'alice', at: 1 })
      .refuses('malformed-address');
    for (const name of ['A\r\nBcc: x', 'A\0', '\u2028', 'x'.repeat(65)]) {
      given()
        .when({ type: 'EnrolPerson', ...alice, name, at: 1 })
        .refuses('malformed-name');
      given(enrolled).when({ type: 'UpdateUser', name, language: 'en', at: 1 }).refuses('malformed-name');
    }
  });
  it('changes name and language', () => {
    const changed: UserEvent = { type: 'PersonChanged', name: 'Alice B.', language: 'de', at: 2 };
    given(enrolled).when({ type: 'UpdateUser', name: 'Alice B.', language: 'de', at: 2 }).records(changed);
    given(enrolled, changed)
      .when({ type: 'UpdateUser', name: 'Alice B.', language: 'de', at: 3 })
      .recordsNothing();
  });
  it('is provisioned with S/MIME and OpenPGP keys only while enrolled', () => {
    const provisioned: UserEvent = { type: 'PersonEquippedWithSmime', smime, at: 2 };
    given(enrolled).when({ type: 'ProvisionSmime', smime, at: 2 }).records(provisioned);
    const state = given(enrolled, provisioned).state();
    assert.ok(state.status === 'enrolled');
    assert.deepEqual(state.smime, smime);
    const openPgp = { keyId: 'k2', fingerprint: 'ff', notAfter: null };
    given(enrolled)
      .when({ type: 'ProvisionOpenPgp', openPgp, at: 2 })
      .records({ type: 'PersonEquippedWithOpenPgp', openPgp, at: 2 });
    given().when({ type: 'ProvisionSmime', smime, at: 2 }).refuses('not-enrolled');
  });
  it('can be removed, and starts afresh when enrolled again', () => {
    given(enrolled).when({ type: 'RemoveUser', at: 9 }).records(removed);
    given(enrolled, removed).when({ type: 'RemoveUser', at: 9 }).recordsNothing();
    given().when({ type: 'RemoveUser', at: 9 }).refuses('not-enrolled');
    given(enrolled, removed)
      .when({ type: 'EnrolPerson', ...alice, isOnDemand: true, at: 10 })
      .refuses('withdrawn');
    given(enrolled, removed)
      .when({ type: 'EnrolPerson', ...alice, at: 1 })
      .records(enrolled);
    const state = given(enrolled, removed, enrolled).state();
    assert.ok(state.status === 'enrolled');
    assert.equal(state.smime, null);
  });

  const link = { directory: 'office', id: '07' };
  const linked: UserEvent = { type: 'PersonEnrolled', ...alice, link, at: 1 };
  const retired: UserEvent = { type: 'PersonRetired', now: null, at: 5 };
  const retire = { type: 'RetireUser', directory: 'office', now: null, at: 5 } as const;
  it('is retired only by the directory that the user is linked to', () => {
    given(linked).when(retire).records(retired);
    given(linked, retired).when(retire).recordsNothing();
    given(enrolled).when(retire).refuses('of-another-directory');
    given(linked)
      .when({ ...retire, directory: 'branch' })
      .refuses('of-another-directory');
    const unlinked: UserEvent = { type: 'PersonLinked', link: null, at: 2 };
    given(linked).when({ type: 'LinkUser', link: null, at: 2 }).records(unlinked);
    given(linked, unlinked).when(retire).refuses('of-another-directory');
  });
  it('is restored by the directory with the same keys, unless an operator has prevented that', () => {
    const provisioned: UserEvent = { type: 'PersonEquippedWithSmime', smime, at: 2 };
    const enrolAgain = { type: 'EnrolPerson', ...alice, link, at: 1 } as const;
    given(linked, provisioned, retired).when(enrolAgain).records(linked);
    const getSmime = (...events: UserEvent[]) => {
      const state = given(...events).state();
      return state.status === 'enrolled' && state.smime;
    };
    assert.deepEqual(getSmime(linked, provisioned, retired, linked), smime);
    const another: UserEvent = { ...linked, link: { ...link, id: '08' } };
    assert.equal(
      getSmime(linked, provisioned, retired, another),
      null,
      'the address now belongs to another user',
    );
    given(linked, retired)
      .when({ ...enrolAgain, isOnDemand: true })
      .refuses('withdrawn');
    given(linked, retired).when({ type: 'RemoveUser', at: 9 }).records(removed);
    given(linked, retired, removed).when(enrolAgain).refuses('withdrawn');
  });
});
