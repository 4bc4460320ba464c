/** The ready-made rule that asks senders: when the setup writes it, and how it fits in with the other rules. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { answersSchema, firstRunDecider } from '#domain/admin/setup/first-run.ts';
import { explainRules } from '#domain/policy/analysis/explain.ts';
import { findOrderWarnings } from '#domain/policy/analysis/order-warnings.ts';
import { compileRuleSet } from '#domain/policy/rules/compile.ts';
import { parseRuleSet, type RuleSet } from '#domain/policy/rules/rule-set.ts';
import { DEFAULT_RULE_SET } from '#domain/policy/templates/default-rule-set.ts';
import { withDemoRules } from '#domain/policy/templates/demo-rules.ts';
import { withExemption } from '#domain/policy/templates/exemptions.ts';
import {
  findRecipientCheck,
  RECIPIENT_CHECK_NAME,
  recipientCheckRule,
} from '#domain/policy/templates/recipient-check.ts';
import { ruleChoicesSchema, ruleSetFromChoices } from '#domain/policy/templates/rule-set-choices.ts';
import { planRules } from '#node/admin/features/system/setup/plan-rules.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { mail, partner, planRecipient } from '../facts.ts';

const fromChoices = (choices: object): RuleSet => ruleSetFromChoices(ruleChoicesSchema.parse(choices));
const CHECKED = fromChoices({ checkRecipients: 'look-alike' });

describe('the setup', () => {
  /** The rules that replace `book`, or null. */
  function plan(encryption: object, book: RuleSet, { isNew = false, logFormat = 6 } = {}): RuleSet | null {
    const saved = { published: { book, by: 'cli', atMs: 1 }, previousPosition: isNew ? null : 1n };
    const models = { policy: { get: () => saved }, signIn: { logFormat } };
    const run = {
      ...firstRunDecider.initialState,
      answers: answersSchema.parse({ encryption }),
      rulesAnsweredAt: 2,
    };
    return planRules({ settings: {}, models } as unknown as ServiceDeps, run, false).ruleSet;
  }

  it('checks for look-alikes on a new installation, unless the answers say otherwise', () => {
    const findCheck = (encryption: object, logFormat = 6) =>
      findRecipientCheck(plan(encryption, DEFAULT_RULE_SET, { isNew: true, logFormat })!.rules);
    assert.equal(findCheck({}), 'look-alike');
    assert.equal(findCheck({ checkRecipients: 'first-contact' }), 'first-contact');
    assert.equal(findCheck({ checkRecipients: 'off' }), 'off');
    assert.equal(findCheck({}, 5), 'off');
  });

  it('replaces the check of demo mode with the real one', () => {
    const { rules } = plan({}, withDemoRules(DEFAULT_RULE_SET), { isNew: true })!;
    assert.deepEqual(rules, CHECKED.rules);
  });

  it('changes nothing when it is repeated, with or without the rule', () => {
    assert.equal(plan({}, CHECKED), null);
    assert.equal(plan({}, fromChoices({})), null);
  });

  it('adds no check to an upgraded gateway when other answers change', () => {
    assert.equal(findRecipientCheck(plan({ always: true }, fromChoices({}))!.rules), 'off');
  });

  it("keeps an operator's own check with its list, until the question is answered", () => {
    const own = { ...recipientCheckRule('look-alike'), monitor: true, when: { sender: 'list:wards' } };
    const base = fromChoices({});
    const published = { ...base, lists: { wards: ['ward@example.org'] }, rules: [own, ...base.rules] };
    const { rules, lists } = plan({ always: true }, published)!;
    assert.deepEqual([rules.at(-1), lists], [own, published.lists]);
    assert.deepEqual(plan({ checkRecipients: 'look-alike' }, published)?.rules, CHECKED.rules);
  });
});

describe('beside the other rules', () => {
  const secure = { ...mail, commands: new Set(['secure']) };
  const lookAlike = { ...partner, correspondent: { isKnown: false, lookAlike: {} } };

  it('it draws no warning in any position', () => {
    const others = CHECKED.rules.slice(0, -1);
    for (let position = 0; position <= others.length; position++) {
      const ruleSet = { ...CHECKED, rules: others.toSpliced(position, 0, CHECKED.rules.at(-1)!) };
      assert.deepEqual(parseRuleSet(ruleSet), { ruleSet, warnings: [] });
      assert.deepEqual(findOrderWarnings(ruleSet), []);
    }
  });

  it('an exemption from it holds for a message marked secure, which stays encrypted', () => {
    const decideWith = (kind: 'exceptSender' | 'exceptRecipient', address: string) => {
      const ruleSet = withExemption(CHECKED, { kind, addresses: [address], rules: [RECIPIENT_CHECK_NAME] });
      const { copies, end } = planRecipient(compileRuleSet(ruleSet), secure, lookAlike);
      return copies[0]?.protection.encrypt ?? end.kind;
    };
    assert.equal(decideWith('exceptSender', 'alice@example.org'), 'smime');
    assert.equal(decideWith('exceptRecipient', 'partner.example'), 'smime');
    assert.equal(decideWith('exceptSender', 'carol@example.org'), 'hold');
  });

  it('it asks about a look-alike that mail has been delivered to, with either choice', () => {
    const delivered = { ...partner, correspondent: { isKnown: true, lookAlike: {} } };
    for (const checkRecipients of ['look-alike', 'first-contact'])
      assert.equal(
        planRecipient(compileRuleSet(fromChoices({ checkRecipients })), secure, delivered).end.kind,
        'hold',
      );
  });

  it('it is explained after the deciding rule, if the recipient was checked', () => {
    const explain = (recipient: typeof partner): string[] =>
      explainRules(CHECKED, secure, recipient).flatMap(({ rule, holds }) => (holds ? rule : []));
    assert.deepEqual(explain(lookAlike), ['Marked with [secure] or {secure}', RECIPIENT_CHECK_NAME]);
    assert.equal(explainRules(CHECKED, secure, partner).at(-1)?.rule, 'Marked with [secure] or {secure}');
  });
});

it('does not take a rule about long lists for a check of addresses', () => {
  const rule = { ...recipientCheckRule('look-alike'), when: { visibleRecipientsOver: 50 } };
  assert.equal(findRecipientCheck([rule]), 'off');
});
