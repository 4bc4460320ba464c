/** For any rules, message and keys: a message whose rule requires encryption is never planned to be sent unencrypted. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { isSignMethod, type MailFacts, type RecipientFacts } from '#domain/policy/facts.ts';
import { decide } from '#domain/policy/planning/decide.ts';
import { compileRuleSet } from '#domain/policy/rules/compile.ts';
import { isRecipientPass } from '#domain/policy/rules/rule-actions.ts';
import { parseRuleSet, type RuleSet } from '#domain/policy/rules/rule-set.ts';
import { fuzzSeed } from '#test/support/fault/mutation.ts';
import { randomMail, randomRecipient, randomRuleSet } from './random-rule-set.ts';

const SEED = fuzzSeed(20_261_220);
const RUNS = 2500;
const PROTECTED_COPIES_MIN = 100; // With fewer, the generated rule sets do not exercise what this test is about.

type Pass = RuleSet['rules'][number]['passes'][number];

const demandsEncryption = ({ actions }: Pass): boolean =>
  actions.some((action) => action.do === 'encrypt' && action.otherwise !== 'clear');

describe('a message whose rule requires encryption', () => {
  it('is encrypted with a possible method, or is not sent', async () => {
    let protectedCopies = 0;
    let rejectedRuleSets = 0;
    const check = (input: object, mail: MailFacts, recipient: RecipientFacts): void => {
      const parsed = parseRuleSet(input);
      if ('problems' in parsed) {
        rejectedRuleSets += 1;
        return;
      }
      const view = { mail, recipients: [recipient], past: [], isPortalCopy: false, wordsGiven: [] };
      const compiled = compileRuleSet(parsed.ruleSet);
      const [plan] = decide(() => compiled, view);
      assert.ok(plan);
      const rule = parsed.ruleSet.rules.find(({ name }) => name === plan.rule);
      assert.equal(rule === undefined, plan.rule === null);
      // Nothing is sent without a matching rule.
      if (!rule) assert.deepEqual(plan.copies, []);
      // The sender's client has already encrypted it, or an operator wants meeting requests to be readable.
      const isLifted = mail.isCalendar && parsed.ruleSet.meetingRequests !== 'encrypted';
      if (!rule || mail.isEncrypted || isLifted) return;
      const isCombined = plan.reasons.some(
        (step) => typeof step !== 'string' && step.code === 'step.combined',
      );
      for (const [index, copy] of plan.copies.entries()) {
        // Combined rules share only the recipient's own copy.
        if (isCombined && copy.deliverTo !== recipient.address) continue;
        const pass = isCombined ? rule.passes.find(isRecipientPass) : rule.passes[index];
        assert.ok(pass, 'each copy belongs to a pass');
        if (!demandsEncryption(pass)) continue;
        protectedCopies += 1;
        assert.equal(copy.untouched, false);
        const { encrypt } = copy.protection;
        assert.ok(encrypt);
        if (encrypt === 'tls')
          assert.ok(recipient.tls?.level && copy.protection.tlsLevel && copy.deliverTo === recipient.address);
        else
          assert.ok(
            recipient.possible[encrypt] || (isSignMethod(encrypt) && recipient.client?.possible[encrypt]),
          );
      }
    };
    await fc.assert(fc.property(randomRuleSet, randomMail, randomRecipient, check), {
      seed: SEED,
      numRuns: RUNS,
    });
    assert.ok(protectedCopies >= PROTECTED_COPIES_MIN, `${protectedCopies} copies`);
    assert.ok(rejectedRuleSets < RUNS / 2, `${rejectedRuleSets} rule sets were rejected`);
  });
});
