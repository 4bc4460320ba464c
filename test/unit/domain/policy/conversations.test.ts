/** Replies in a protected conversation stay encrypted. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { MailFacts, RecipientFacts } from '#domain/policy/facts.ts';
import {
  CONVERSATION_MARK,
  conversationFacts,
  isConfidential,
} from '#domain/policy/planning/conversation-marks.ts';
import { decide } from '#domain/policy/planning/decide.ts';
import {
  decideAndRecord,
  parseDecision,
  serialiseDecision,
} from '#domain/policy/planning/decision-record.ts';
import { formatReason } from '#domain/policy/reasons.ts';
import { compileRuleSet } from '#domain/policy/rules/compile.ts';
import { parseRuleSet, type RuleSet } from '#domain/policy/rules/rule-set.ts';
import { ruleSetSchemaVersion } from '#domain/policy/rules/rule-set-record.ts';
import { lacksConversationRule, withConversationRule } from '#domain/policy/templates/conversation-rule.ts';
import { DEFAULT_RULE_SET } from '#domain/policy/templates/default-rule-set.ts';
import { ruleSetTemplate } from '#domain/policy/templates/rule-set-templates.ts';
import { RULE_SET_TEMPLATES } from '#domain/policy/templates/template-names.ts';
import { mail } from './facts.ts';

const patient: RecipientFacts = {
  address: 'patient@client.example',
  isOurs: false,
  enrolled: false,
  possible: { smime: false, openpgp: false, pdf: true, webmail: true },
  impossibleBecause: { smime: 'no certificate', openpgp: 'no key', pdf: '' },
  hasPdfPassword: false,
};

const rule = (name: string, when: object, ...actions: object[]) => ({ name, when, passes: [{ actions }] });
const encrypt = (method: string, more = {}) => ({
  do: 'encrypt',
  methods: [method],
  otherwise: 'back-to-sender',
  ...more,
});
const RELAY = rule('relay', { always: true }, { do: 'nothing' });
const CONVERSATION = rule('conversation', { protectedConversation: true }, encrypt('pdf'));

function parse(rules: object[], options = {}): RuleSet {
  const parsed = parseRuleSet({
    version: 1,
    commands: { secure: 'secure', plain: 'plain' },
    rules,
    ...options,
  });
  assert.ok('ruleSet' in parsed, JSON.stringify(parsed));
  return parsed.ruleSet;
}

/** Also checks that the decision replays. */
function plan(ruleSet: RuleSet, marks: number, facts: Partial<MailFacts> = {}, recipient = patient) {
  const compiled = compileRuleSet(ruleSet);
  const view = {
    mail: { ...mail, ...conversationFacts(marks), ...facts },
    recipients: [recipient],
    past: [],
    isPortalCopy: false,
    wordsGiven: [],
  };
  const decided = decideAndRecord(() => compiled, view, []);
  const record = serialiseDecision({
    spoolId: '',
    atMs: 0,
    position: '1',
    words: 8,
    ruleBooks: [],
    ...decided,
  });
  assert.deepEqual(
    decide(() => compiled, parseDecision(record).view),
    decided.plans,
  );
  return decided.plans[0]!;
}

const protection = (...input: Parameters<typeof plan>) => plan(...input).copies[0]?.protection;

it('encrypts a protected conversation under every template', () => {
  for (const name of [...RULE_SET_TEMPLATES, 'health', 'finance', 'legal'] as const) {
    const { rule, copies } = plan(ruleSetTemplate(name, ['ceo@example.org']), CONVERSATION_MARK.encrypted);
    assert.equal(rule, 'Protected conversation', name);
    assert.equal(copies[0]?.protection.encrypt, 'pdf', name);
  }
});

it('encrypts a reply to a portal message without a rule, by the method that the recipient uses', () => {
  const relay = parse([RELAY]);
  assert.equal(protection(relay, CONVERSATION_MARK.portal)?.encrypt, 'pdf');
  assert.equal(
    protection(relay, CONVERSATION_MARK.portal, {}, { ...patient, hasWebmailAccount: true })?.encrypt,
    'webmail',
  );
  assert.equal(protection(relay, CONVERSATION_MARK.encrypted)?.encrypt, null);
});

it('quarantines a bounce that could quote a portal message', () => {
  const unreachable = { ...patient, possible: { smime: false, openpgp: false, pdf: false } };
  const bounce = { sender: null, author: null, isBounce: true };
  assert.equal(plan(parse([RELAY]), CONVERSATION_MARK.portal, bounce, unreachable).end.kind, 'hold');
});

it('allows sign-in by emailed code only if the conversation consists solely of contact page messages', () => {
  const template = ruleSetTemplate('where-possible');
  assert.deepEqual(protection(template, CONVERSATION_MARK.visitor)?.signIn, ['email']);
  for (const other of [CONVERSATION_MARK.portal, CONVERSATION_MARK.encrypted])
    assert.equal(protection(parse([RELAY]), CONVERSATION_MARK.visitor | other)?.encrypt, 'pdf');
});

it('never lets the rule for a protected conversation override a stricter later rule', () => {
  const exemption = rule('exemption', { protectedConversation: true }, { do: 'nothing' });
  for (const first of [CONVERSATION, exemption]) {
    for (const marks of [CONVERSATION_MARK.encrypted, CONVERSATION_MARK.portal]) {
      const parseWithLaterRule = (action: object) => parse([first, rule('strict', { always: true }, action)]);
      assert.equal(plan(parseWithLaterRule({ do: 'hold' }), marks).end.kind, 'hold');
      assert.equal(plan(parseWithLaterRule(encrypt('smime')), marks).end.kind, 'back-to-sender');
      assert.equal(
        protection(parseWithLaterRule(encrypt('pdf', { headers: 'hidden' })), marks)?.headers,
        'hidden',
      );
    }
  }
});

it('lets a sender lift the protection if the rule set allows it, except for portal messages, and traces this', () => {
  const command = { commands: new Set(['plain']) };
  const allowed = parse([CONVERSATION, RELAY], { conversationOverride: 'plain' });
  const { copies, reasons } = plan(allowed, CONVERSATION_MARK.encrypted, command);
  assert.equal(copies[0]?.protection.encrypt, null);
  assert.match(reasons.map(formatReason).join(), /sender lifted the protection/);
  assert.equal(protection(allowed, CONVERSATION_MARK.portal, command)?.encrypt, 'pdf');
  assert.match(
    plan(allowed, CONVERSATION_MARK.portal, command).reasons.map(formatReason).join(),
    /has no effect/,
  );
  assert.equal(
    protection(parse([CONVERSATION, RELAY]), CONVERSATION_MARK.encrypted, command)?.encrypt,
    'pdf',
  );
  assert.ok('problems' in parseRuleSet({ ...allowed, conversationOverride: 'unknown' }));
});

it('starts a protected conversation for {secure}, but not for a rule that matches only the sender', () => {
  const ruleSet = ruleSetTemplate('board-and-hr', ['alice@example.org']);
  const startsConversation = (facts: MailFacts): boolean =>
    isConfidential(compileRuleSet(ruleSet), facts, patient, plan(ruleSet, 0, facts));
  assert.equal(startsConversation(mail), false);
  assert.equal(startsConversation({ ...mail, commands: new Set(['secure']) }), true);
});

it('starts a conversation with {secure} under rules that encrypt everything', () => {
  const ruleSet = ruleSetTemplate('everything-or-pdf');
  const startsConversation = (facts: MailFacts): boolean =>
    isConfidential(compileRuleSet(ruleSet), facts, patient, plan(ruleSet, 0, facts));
  assert.equal(startsConversation(mail), false);
  assert.equal(startsConversation({ ...mail, commands: new Set(['secure']) }), true);
});

it('adds a missing conversation rule with the methods of the {secure} rule, and never with an unencrypted fallback', () => {
  const withoutConversationRule = parse([rule('secure', { command: 'secure' }, encrypt('webmail')), RELAY]);
  const withAddedRule = withConversationRule(withoutConversationRule)!;
  assert.equal(lacksConversationRule(withoutConversationRule), true);
  assert.equal(lacksConversationRule(withAddedRule), false);
  assert.equal(lacksConversationRule(DEFAULT_RULE_SET), false);
  assert.equal(protection(withAddedRule, CONVERSATION_MARK.encrypted)?.encrypt, 'webmail');
  const lenient = parse([
    rule('secure', { command: 'secure' }, { ...encrypt('webmail'), otherwise: 'clear' }),
    RELAY,
  ]);
  assert.deepEqual(withConversationRule(lenient)!.rules[0]!.passes[0]!.actions, [
    { do: 'encrypt', methods: ['webmail'], otherwise: 'back-to-sender', headers: 'copied' },
  ]);
});

it('needs schema 8 for conversation rules, so that they are not published to gateways that would ignore them', () => {
  assert.equal(ruleSetSchemaVersion(parse([CONVERSATION], { commands: { sms: 'sms=' } })), 8);
  assert.equal(ruleSetSchemaVersion(parse([RELAY], { conversationExceptions: ['*@bank.example'] })), 8);
});

it('encrypts a meeting request in a protected conversation only if there is a conversation rule', () => {
  const meeting = { isCalendar: true };
  for (const meetingRequests of ['signed', 'untouched'] as const) {
    const ruleSet = { ...ruleSetTemplate('everything-or-pdf'), meetingRequests };
    assert.equal(protection(ruleSet, CONVERSATION_MARK.encrypted, meeting)?.encrypt, 'pdf');
    assert.equal(protection(ruleSet, 0, meeting)?.encrypt, null);
    const withoutRule = parse([rule('all', { always: true }, encrypt('pdf'))], { meetingRequests });
    assert.equal(protection(withoutRule, CONVERSATION_MARK.encrypted, meeting)?.encrypt, null);
  }
});
