/** The sign-in methods that a plan allows, and what happens when SMS is not possible. */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { type RecipientFacts, UNLISTED } from '#domain/policy/facts.ts';
import { requiredDirectoryLookups } from '#domain/policy/planning/directory-lookups.ts';
import { canReplace } from '#domain/policy/planning/protection-order.ts';
import { formatReason } from '#domain/policy/reasons.ts';
import { ruleSetSchemaVersion } from '#domain/policy/rules/rule-set-record.ts';
import { getMailboxSignInMethods } from '#domain/policy/steps/sign-in.ts';
import { compileRules, mail, partner, planRecipient, ruleProblems } from '../facts.ts';

const large = { ...mail, filesBytes: 30_000_000 };
const buildRecipient = (sms: RecipientFacts['sms']): RecipientFacts => ({
  ...partner,
  possible: { ...partner.possible, webmail: true },
  ...(sms && { sms }),
});
const encrypt = (signIn?: string[], more: object = {}) => ({
  do: 'encrypt',
  methods: ['webmail'],
  otherwise: 'back-to-sender',
  signIn,
  ...more,
});
const link = (signIn: string[], otherwise = 'in-the-mail') => ({
  do: 'linkFiles',
  above: 20,
  signIn,
  otherwise,
});
const rules = (...actions: object[]) => [{ name: 'x', when: { always: true }, passes: [{ actions }] }];
const plan = (sms: RecipientFacts['sms'], ...actions: object[]) =>
  planRecipient(compileRules(rules(...actions)), large, buildRecipient(sms));

describe('signIn', () => {
  it('keeps the possible methods, strongest first, and says why SMS is dropped', () => {
    const allMethods = encrypt(['email', 'sms', 'password']);
    assert.deepEqual(plan('possible', allMethods).copies.map(getMailboxSignInMethods), [
      ['password', 'sms', 'email'],
    ]);
    const { copies, reasons } = plan('no-number', allMethods);
    assert.deepEqual(copies.map(getMailboxSignInMethods), [['password', 'email']]);
    assert.deepEqual(reasons.slice(-2).map(formatReason), [
      'no sign-in by SMS: no mobile number is known for the recipient',
      'sign-in: password, code by email',
    ]);
  });

  it('is left out of the plan if only the password remains', () => {
    assert.deepEqual(
      plan(undefined, encrypt(['password', 'sms'])).copies,
      plan('possible', encrypt()).copies,
    );
  });

  it('never falls back to a method that the rule does not allow', () => {
    const failures = {
      'no-number': 'phone-number-missing',
      'country-not-allowed': 'sms-unavailable',
      'no-provider': 'sms-unavailable',
    } as const;
    for (const [obstacle, failure] of Object.entries(failures)) {
      const sms = obstacle as RecipientFacts['sms'];
      assert.deepEqual(plan(sms, encrypt(['sms'])).end, { kind: 'back-to-sender', failure, text: '' });
      const quarantined = { kind: 'hold', reason: failure, waitsFor: ['webmail'] };
      assert.deepEqual(plan(sms, encrypt(['sms'], { otherwise: 'hold' })).end, quarantined);
      assert.deepEqual(plan(sms, link(['sms'], 'hold')).end, quarantined);
    }
  });

  it('falls back to the next encryption method if no sign-in method is possible', () => {
    const [copy] = plan('no-number', encrypt(['sms'], { methods: ['webmail', 'pdf'] })).copies;
    assert.deepEqual(copy?.protection, { sign: null, signForm: 'clear', encrypt: 'pdf', headers: 'copied' });
  });

  it('is separate for linked files, and does not apply to S/MIME', () => {
    const [copy] = plan('possible', encrypt(['email'], { methods: ['smime'] }), link(['sms'])).copies;
    assert.equal(copy?.protection.signIn, undefined);
    assert.deepEqual(getMailboxSignInMethods(copy!), ['sms']);
    assert.equal(plan('no-number', link(['sms'])).copies[0]?.linksFiles, undefined);
  });

  it('looks the number up in the directory, and waits for it instead of sending unencrypted', () => {
    const unknown = {
      addresses: [partner.address],
      because: 'not-asked',
      directory: 'crm',
      otherwise: 'hold',
      waitMs: 0,
    } as const;
    const recipient = { ...buildRecipient('directory-pending'), person: { ...UNLISTED, unknown } };
    const lookups = (action: object) =>
      requiredDirectoryLookups(compileRules(rules(action)), mail, recipient, []);
    assert.deepEqual(lookups(encrypt(['sms'])), [partner.address]);
    assert.deepEqual(lookups(encrypt(['email'])), []);
    for (const action of [encrypt(['sms'], { otherwise: 'clear' }), link(['sms'])])
      assert.deepEqual(plan('directory-pending', action).end, { kind: 'hold', reason: 'person-unknown' });
  });

  it('ranks plans by their weakest method', () => {
    const [password, code] = [encrypt(), encrypt(['password', 'email'])].map((action) =>
      plan('possible', action),
    );
    assert.equal(canReplace(password!, code!), true);
    assert.equal(canReplace(code!, password!), false);
  });

  it('is rejected if it is empty', () => {
    assert.notEqual(ruleProblems(rules(encrypt([]))), '');
  });

  it('needs rule set schema 6, as does an SMS command', () => {
    const getSchema = (action: object, options: object) =>
      ruleSetSchemaVersion(compileRules(rules(action), options).source);
    assert.equal(getSchema(encrypt(), {}), 3);
    assert.equal(getSchema(encrypt(), { commands: { secure: 'sms=' } }), 6);
    assert.equal(getSchema(link(['email']), {}), 6);
    assert.equal(getSchema(encrypt(['email']), { commands: { secure: '[secure]' } }), 6);
  });
});
