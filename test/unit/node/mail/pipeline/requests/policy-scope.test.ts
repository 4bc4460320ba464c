/** Whose rules apply when a hospital and a town hall share the gateway. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { directClaim } from '#domain/mail/author.ts';
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import { createRuleSetCache } from '#node/mail/pipeline/classify/rule-set-cache.ts';
import type { FactsRequest } from '#node/mail/pipeline/contracts/facts.ts';
import type { CallMain } from '#node/mail/pipeline/contracts/requests.ts';
import { type PolicyScope, resolvePolicyScope } from '#node/mail/pipeline/requests/policy-scope.ts';
import { ReadModels } from '#projections/read-models.ts';
import { recordEvents, type TestEvent } from '#test/support/projections/history.ts';

const ruleSetNamed = (name: string): RuleSet => ({
  version: 1,
  commands: {},
  rules: [{ name, when: { always: true }, passes: [{ actions: [{ do: 'nothing' }] }] }],
});

const settings = { enrolAtFirstNeed: true, certificatesPerPerson: 'two', language: 'en' } as const;
const domain = (name: string, organisation?: string): TestEvent[] => [
  { domain: name, event: { type: 'MailDomainAdded', domain: name, settings, at: 1 } },
  ...(organisation
    ? [{ domain: name, event: { type: 'OrganisationChosen', organisation, at: 1 } } as const]
    : []),
];

const HISTORY: TestEvent[] = [
  { rules: true, event: { type: 'RuleBookPublished', book: ruleSetNamed('common'), at: 1 } },
  { rules: true, of: 'town', event: { type: 'RuleBookPublished', book: ruleSetNamed('town'), at: 1 } },
  { organisation: 'town', event: { type: 'OrganisationAdded', name: 'town', at: 1 } },
  { organisation: 'school', event: { type: 'OrganisationAdded', name: 'school', at: 1 } },
  ...domain('hospital.example'),
  ...domain('town.example', 'town'),
  ...domain('school.example', 'school'),
];
const COMMON = '1';
const TOWN = '2';

function scopeFor(request: Partial<FactsRequest>, boundTo: string | null = null): PolicyScope {
  const models = new ReadModels();
  for (const event of recordEvents(...HISTORY)) models.apply(event);
  const base = {
    sender: null,
    claim: directClaim(null),
    zone: 'inside',
    receivedAtMs: 1,
    cachedRuleSets: [],
  } as const;
  return resolvePolicyScope(models, { ...base, recipients: [], ...request }, boundTo);
}

describe('the owners of mail domains', () => {
  it('are sent to a worker once, and again when a domain changes', async () => {
    const models = new ReadModels();
    const events = recordEvents(...HISTORY, ...domain('library.example', 'town'));
    for (const event of events.slice(0, HISTORY.length)) models.apply(event);
    const sentOwnerCounts: number[] = [];
    const respond = async (_: 'facts', request: FactsRequest): Promise<object> => {
      const { ruleSetRef, newRuleSets, owners } = resolvePolicyScope(models, request, null);
      sentOwnerCounts.push(Object.keys(owners.domainOwners).length);
      return { ruleSetRef, newRuleSets, ...owners, recipients: [] };
    };
    const requestFacts = createRuleSetCache(respond as CallMain);
    const message = {
      sender: null,
      claim: directClaim(null),
      zone: 'inside',
      receivedAtMs: 1,
      recipients: [],
    } as const;
    const readOwners = async (): Promise<object> => (await requestFacts(message)).facts.domainOwners;
    const before = { 'hospital.example': 'first', 'town.example': 'town', 'school.example': 'school' };
    assert.deepEqual(await readOwners(), before);
    assert.deepEqual(await readOwners(), before);
    for (const event of events.slice(HISTORY.length)) models.apply(event);
    const after = { ...before, 'library.example': 'town' };
    assert.deepEqual(await readOwners(), after);
    assert.deepEqual(await readOwners(), after);
    assert.deepEqual(sentOwnerCounts, [3, 0, 4, 0]);
  });
});

describe('the applicable rule set', () => {
  it("is that of the author's organisation for mail from inside, for every recipient", () => {
    const recipients = ['x@partner.example', 'nurse@hospital.example', 'clerk@town.example'];
    const scope = scopeFor({ sender: 'mayor@town.example', recipients });
    for (const recipient of recipients)
      assert.deepEqual(scope.getRecipientRuleSet(recipient), { organisation: 'town', position: TOWN });
    assert.deepEqual(recipients.filter(scope.isInternal), ['clerk@town.example']);
  });
  it("is that of each recipient's organisation for mail from outside", () => {
    const recipients = ['nurse@hospital.example', 'clerk@town.example', 'pupil@school.example'];
    const scope = scopeFor({ sender: 'mayor@town.example', zone: 'outside', recipients });
    assert.deepEqual(recipients.map(scope.getRecipientRuleSet), [
      { organisation: 'first', position: COMMON },
      { organisation: 'town', position: TOWN },
      { organisation: 'school', position: COMMON }, // This organisation has no rule set of its own.
    ]);
    assert.deepEqual(recipients.filter(scope.isSenderInOtherOrganisation), [
      'nurse@hospital.example',
      'pupil@school.example',
    ]);
    assert.deepEqual(
      scope.newRuleSets.map(({ owner }) => owner),
      [null, 'town'],
    );
  });
  it('is sent only to a worker that lacks it', () => {
    const recipients = ['clerk@town.example', 'nurse@hospital.example'];
    const { newRuleSets } = scopeFor({ zone: 'outside', recipients, cachedRuleSets: [TOWN] });
    assert.deepEqual(
      newRuleSets.map(({ position }) => position),
      [COMMON],
    );
  });
  it('is found from any sender information in a message from inside', () => {
    const getRulingOrganisation = (request: Partial<FactsRequest>): string =>
      scopeFor(request).ruleSetRef.organisation;
    assert.equal(getRulingOrganisation({ sender: 'invoice-17@bounces.town.example' }), 'town');
    assert.equal(getRulingOrganisation({ claim: directClaim('postmaster@town.example') }), 'town');
    assert.equal(getRulingOrganisation({ sender: 'x@partner.example' }), 'first');
    const forwarded = {
      ...directClaim('mayor@town.example'),
      isForwarded: true,
      addressedTo: ['a@school.example'],
    };
    assert.equal(getRulingOrganisation({ sender: 'x@partner.example', claim: forwarded }), 'school'); // The From address is external.
  });
  it("is that of the listener's organisation, whoever the message claims to be from", () => {
    const scope = scopeFor({ sender: 'mayor@town.example', recipients: ['clerk@town.example'] }, 'first');
    assert.equal(scope.ruleSetRef.organisation, 'first');
    assert.equal(scope.isInternal('mayor@town.example'), false);
  });
});
