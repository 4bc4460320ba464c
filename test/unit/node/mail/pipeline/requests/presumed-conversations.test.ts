/** When a reply is presumed to belong to a protected conversation. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { ruleSetTemplate } from '#domain/policy/templates/rule-set-templates.ts';
import { isPresumedProtected } from '#node/mail/pipeline/requests/presumed-conversations.ts';

const gatewayThatIsBehind = {
  hasOtherGateways: () => true,
  conversations: { state: () => 'incomplete' },
  models: {
    policy: { allPublished: () => [{ book: ruleSetTemplate('where-possible') }] },
    users: { findDomain: (address: string) => (address.endsWith('@clinic.co.uk') ? {} : null) },
  },
};

function isPresumed(ownDomain: string, parentDomain: string, request: object = {}): boolean {
  const thread = { own: [`<reply@${ownDomain}>`], referenced: [`<original@${parentDomain}>`] };
  return isPresumedProtected(
    gatewayThatIsBehind as never,
    { zone: 'inside', claim: {}, thread, ...request } as never,
  );
}

it("presumes that a follow-up to a user's own message is protected", () => {
  assert.ok(isPresumed('laptop.local', 'mail.clinic.co.uk'));
  assert.ok(isPresumed('ex1.clinic.local', 'ex2.clinic.local'));
  for (const domain of ['mail.gmail.com', 'AM0PR01MB1.eurprd01.prod.outlook.com'])
    assert.ok(isPresumed('clinic.co.uk', domain, { cloud: { by: 'tenant' } }), domain);
});

it("presumes nothing about a reply to an outsider's message", () => {
  assert.ok(!isPresumed('clinic.co.uk', 'other.co.uk'));
  assert.ok(!isPresumed('clinic.co.uk', 'mail.gmail.com'));
  assert.ok(!isPresumed('partner.example', 'partner.example', { claim: { isForwarded: true } }));
});
