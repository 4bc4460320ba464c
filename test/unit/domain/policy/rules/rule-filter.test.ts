/** With many recipients, each gets the same rule as from a plain loop, and conditions on the message alone are evaluated once. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { type MailFacts, type RecipientFacts, UNLISTED } from '#domain/policy/facts.ts';
import { requiredKeys } from '#domain/policy/planning/required-keys.ts';
import { findCandidateRules } from '#domain/policy/rules/candidate-rules.ts';
import { chooseRule, isSkipped } from '#domain/policy/rules/choose-rule.ts';
import { compileRuleSet } from '#domain/policy/rules/compile.ts';
import { type RuleSet, ruleSetSchema } from '#domain/policy/rules/rule-set.ts';
import { compileRules, mail, partner } from '../facts.ts';
import { randomMail, randomRecipient, randomRuleSet } from '../random-rule-set.ts';

const SEED = 20_261_226;
const RUNS = 150;

const rule = (name: string, when: unknown, action = 'nothing') => ({
  name,
  when,
  passes: [{ actions: [{ do: action }] }],
});
const HEADER_RULES = Array.from({ length: 30 }, (_, n) =>
  rule(`header ${n}`, { all: [{ direction: 'outgoing' }, { header: { name: `X-${n}` } }] }),
);
const LAST = rule('last', { always: true });
const partners = Array.from({ length: 20 }, (_, n) => ({ ...partner, address: `p${n}@partner.example` }));

function trackHeaderReads(): { facts: MailFacts; headerReads: string[] } {
  const headerReads: string[] = [];
  const header = (name: string): string[] => {
    headerReads.push(name);
    return [];
  };
  return { facts: { ...mail, header }, headerReads };
}

/** A long rule set in which most rules fail, because each condition is combined with those of the next rules. */
const longRuleSet = fc.array(randomRuleSet, { minLength: 6, maxLength: 8 }).map((ruleSets): RuleSet => {
  const parsed = ruleSets.map((ruleSet) => ruleSetSchema.parse(ruleSet));
  const sourceRules = parsed.flatMap(({ rules }) => rules);
  const rules = sourceRules.map((rule, n) => ({
    ...rule,
    name: `rule ${n}`,
    when: { all: sourceRules.slice(n, n + 3).map(({ when }) => when) },
  }));
  return { ...(parsed[0] as RuleSet), rules };
});

const PENDING_LOOKUP = {
  directory: 'x',
  because: 'not-asked',
  addresses: [],
  waitMs: 0,
  otherwise: 'hold',
} as const;
const arbitraryRecipient = fc.tuple(randomRecipient, fc.boolean(), fc.boolean()).map(
  ([recipientFacts, enrolled, isUnknown]): RecipientFacts => ({
    ...recipientFacts,
    enrolled,
    ...(isUnknown && { person: { ...UNLISTED, unknown: PENDING_LOOKUP } }),
  }),
);

describe('the rules, evaluated for many recipients of one message', () => {
  it('give each recipient the same result as a fresh evaluation', async () => {
    const check = (ruleSet: RuleSet, facts: MailFacts, recipients: RecipientFacts[]): void => {
      const compiled = compileRuleSet(ruleSet);
      for (const [n, recipient] of recipients.entries()) {
        const overrides = ruleSet.rules.filter((_, i) => i % 3 === n % 3).map(({ name }) => name);
        const firstMatch = compiled.rules.find(
          (candidate) => candidate.matches(facts, recipient) && !isSkipped(candidate.rule, overrides),
        );
        assert.equal(chooseRule(compiled, facts, recipient, overrides), firstMatch ?? null);
        const fresh = findCandidateRules(compiled, { ...facts }, recipient, overrides);
        assert.deepEqual(findCandidateRules(compiled, facts, recipient, overrides), fresh);
      }
    };
    const recipients = fc.array(arbitraryRecipient, { minLength: 6 });
    await fc.assert(fc.property(longRuleSet, randomMail, recipients, check), { seed: SEED, numRuns: RUNS });
  });

  it('read the message once for a rule that fails on the message alone', () => {
    const compiled = compileRules([...HEADER_RULES, LAST]);
    const forChoice = trackHeaderReads();
    const forCandidates = trackHeaderReads();
    for (const recipient of partners) {
      assert.equal(chooseRule(compiled, forChoice.facts, recipient, [])?.rule.name, 'last');
      assert.equal(findCandidateRules(compiled, forCandidates.facts, recipient, []).rules.length, 1);
    }
    assert.equal(forChoice.headerReads.length, HEADER_RULES.length);
    assert.equal(forCandidates.headerReads.length, HEADER_RULES.length);
  });

  it('evaluate nothing after the matching rule, or after a failing part of a condition', () => {
    const guarded = rule('guarded', { all: [{ recipient: 'other.example' }, { header: { name: 'X-A' } }] });
    const compiled = compileRules([
      guarded,
      rule('first', { recipient: 'partner.example' }),
      ...HEADER_RULES,
    ]);
    const { facts, headerReads } = trackHeaderReads();
    for (const recipient of partners) chooseRule(compiled, facts, recipient, []);
    assert.deepEqual(headerReads, []);
  });

  it('trigger a key lookup for every recipient whose key a rule tests', () => {
    const ruleWithLookup = rule('asking', { all: [{ possible: 'smime' }, { subjectContains: 'not there' }] });
    const compiled = compileRules([...HEADER_RULES, ruleWithLookup, LAST]);
    const possible = { smime: false, openpgp: false, pdf: false };
    for (const recipient of partners)
      assert.deepEqual(requiredKeys(compiled, mail, { ...recipient, possible }, []), ['smime']);
  });
});
