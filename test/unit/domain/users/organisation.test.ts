/** Organisations and their mail domains. */
import { describe, it } from 'node:test';
import { type MailDomainEvent, mailDomainDecider } from '#domain/users/mail-domain.ts';
import { type OrganisationEvent, organisationDecider } from '#domain/users/organisation.ts';
import { specification } from '../specification.ts';

describe('an organisation', () => {
  const { given } = specification(organisationDecider);
  const added: OrganisationEvent = { type: 'OrganisationAdded', name: 'town-hall', isIsolated: true, at: 1 };
  const removed: OrganisationEvent = { type: 'OrganisationRemoved', at: 2 };
  const add = { type: 'AddOrganisation', name: 'town-hall', at: 1 } as const;

  it('is added once', () => {
    given().when(add).records(added);
    given(added).when(add).refuses('organisation-known');
  });
  it("needs a name that can be used in a command and differs from the first organisation's", () => {
    for (const name of ['', 'first', 'Town Hall', '-town', 'town/hall', 'a'.repeat(41)])
      given()
        .when({ ...add, name })
        .refuses('not-an-organisation-name');
  });
  it('is isolated from the start, or on request if an earlier release added it', () => {
    const isolate = { type: 'IsolateOrganisation', at: 2 } as const;
    given(added).when(isolate).recordsNothing();
    given({ type: 'OrganisationAdded', name: 'town-hall', at: 1 })
      .when(isolate)
      .records({ type: 'OrganisationIsolated', at: 2 });
    given().when(isolate).refuses('no-such-organisation');
  });
  it('can be removed, and its name is never reused', () => {
    given(added).when({ type: 'RemoveOrganisation', at: 2 }).records(removed);
    given(added, removed).when(add).refuses('not-an-organisation-name');
    given().when({ type: 'RemoveOrganisation', at: 2 }).refuses('no-such-organisation');
  });
});

describe('the mail domain of an organisation', () => {
  const { given } = specification(mailDomainDecider);
  const settings = { enrolAtFirstNeed: true, certificatesPerPerson: 'two', language: 'de' } as const;
  const added: MailDomainEvent = { type: 'MailDomainAdded', domain: 'town.example', settings, at: 1 };
  const assigned: MailDomainEvent = { type: 'OrganisationChosen', organisation: 'town-hall', at: 1 };

  it('can be assigned to the organisation when it is added', () => {
    given()
      .when({ type: 'AddMailDomain', domain: 'town.example', settings, organisation: 'town-hall', at: 1 })
      .records(added, assigned);
  });
  it('belongs to the first organisation until it is assigned to another', () => {
    given(added).when({ type: 'AssignOrganisation', organisation: 'first', at: 2 }).recordsNothing();
    given(added).when({ type: 'AssignOrganisation', organisation: 'town-hall', at: 1 }).records(assigned);
    given(added, assigned)
      .when({ type: 'AssignOrganisation', organisation: 'town-hall', at: 3 })
      .recordsNothing();
  });
});
