/** The errors and warnings for a draft rule set. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parseRuleSet } from '#domain/policy/rules/rule-set.ts';
import { DEFAULT_RULE_SET } from '#domain/policy/templates/default-rule-set.ts';
import { ruleProblems, ruleWarnings } from './facts.ts';

const doNothing = [{ do: 'nothing' }];
const encrypt = [{ do: 'encrypt', methods: ['smime'], otherwise: 'back-to-sender' }];
const rule = (name: string, when: unknown, actions: unknown[] = doNothing) => ({
  name,
  when,
  passes: [{ actions }],
});
const forwardRule = (name: string, recipient: string, deliverTo: string) => ({
  name,
  when: { recipient },
  passes: [{ deliverTo, actions: doNothing }],
});
const outgoing = { direction: 'outgoing' };

describe('the default rules', () => {
  it('cause no warnings', () => {
    const parsed = parseRuleSet(DEFAULT_RULE_SET);
    assert.ok('warnings' in parsed);
    assert.deepEqual(parsed.warnings, []);
  });
});

describe('a draft is rejected', () => {
  it('when it has a delivery loop', () => {
    const loop = [
      forwardRule('a', 'a@example.org', 'b@example.org'),
      forwardRule('b', 'b@example.org', 'a@example.org'),
    ];
    assert.match(
      ruleProblems(loop),
      /^rules\.\d\.passes\.0\.deliverTo: these rules form a delivery loop: b@.* → a@.* → b@/,
    );
    const threeRuleLoop = [
      forwardRule('all', '*@old.example.org', 'c@example.org'),
      forwardRule('c', 'C@example.org', 'd@example.org'),
      forwardRule('d', 'list:d', 'x@old.example.org'),
    ];
    assert.match(ruleProblems(threeRuleLoop, { lists: { d: ['d@example.org'] } }), /delivery loop/);
    // This chain ends in a delivery.
    assert.equal(ruleProblems(threeRuleLoop.slice(0, 2)), '');
    assert.equal(
      ruleProblems([forwardRule('all', 'example.org', 'desk@example.org'), rule('rest', { always: true })]),
      '',
    );
    const copied = loop.map((entry) => ({ ...entry, passes: [...entry.passes, { actions: doNothing }] }));
    assert.equal(ruleProblems(copied), '');
  });

  it('when its passes contradict each other', () => {
    const problemsForPasses = (...passes: object[]): string =>
      ruleProblems([{ name: 'x', when: { always: true }, passes }]);
    const archive = { deliverTo: 'archive@example.org', actions: doNothing };
    assert.match(
      problemsForPasses({ actions: [{ do: 'delete' }] }, archive),
      /passes\.1: this pass is never reached: an earlier 'delete'/,
    );
    assert.match(
      problemsForPasses(archive, { actions: [{ do: 'hold' }] }),
      /passes\.1: 'hold' keeps all copies back/,
    );
    assert.match(
      problemsForPasses({ actions: doNothing }, { actions: encrypt }),
      /passes\.1: the same address would receive/,
    );
    assert.equal(problemsForPasses(archive, { actions: encrypt }), '');
    assert.equal(problemsForPasses(archive, { actions: [{ do: 'delete' }] }), '');
  });

  it('when it does not say what happens without a key', () => {
    const problemsForFallback = (otherwise: object): string =>
      ruleProblems([rule('x', outgoing, [{ do: 'encrypt', methods: ['smime'], ...otherwise }])]);
    for (const missingFallback of [{}, { otherwise: null }])
      assert.match(problemsForFallback(missingFallback), /otherwise: specify what happens when no method/);
    assert.match(
      ruleProblems([rule('x', outgoing, [{ do: 'encrypt', methods: [], otherwise: 'hold' }])]),
      /methods: is empty/,
    );
  });

  it('when it is too large for the event log', () => {
    const many = Array.from({ length: 30_000 }, (_, i) => `some-long-name-of-a-person-${i}@example.org`);
    assert.match(
      ruleProblems([], { lists: { many } }),
      /^lists: the rules and lists total \d+ KB; the limit is 900 KB/,
    );
  });
});

describe('a warning is given', () => {
  it('about an unreachable rule', () => {
    const warningsFor = (...conditions: unknown[]): string =>
      ruleWarnings(conditions.map((when, i) => rule(`r${i}`, when)));
    assert.match(
      warningsFor(outgoing, { all: [outgoing, { isSigned: true }] }),
      /^rules\.1\.when: .* 'r0' always matches first/,
    );
    assert.match(
      warningsFor({ sender: 'a.example' }, { all: [outgoing, { sender: 'a.example' }] }),
      /never reached: the earlier rule 'r0'/,
    );
    const everyDirection = [outgoing, { direction: 'incoming' }, { direction: 'internal' }];
    assert.match(warningsFor(...everyDirection, { always: true }), /^rules\.3\.when/);
    assert.equal(warningsFor({ all: [outgoing, { isSigned: true }] }, outgoing), '');
    assert.equal(warningsFor({ any: [{ isSigned: true }, outgoing] }, { always: true }), '');
    // A message released past the first rule reaches the second.
    assert.equal(ruleWarnings([rule('held', outgoing, [{ do: 'hold' }]), rule('sent', outgoing)]), '');
  });

  it('about a command that would remove protection', () => {
    const commands = { plain: 'plain' };
    const warnings = (...rules: object[]): string => ruleWarnings(rules, { commands });
    const condition = { command: 'plain' };
    const rest = rule('Outgoing', outgoing, encrypt);
    assert.match(
      warnings(rule('Plain', { all: [outgoing, condition] }), rest),
      /^rules\.0\.when: the command 'plain' would remove protection and is ignored in that case: 'Outgoing' applies instead of 'Plain'$/,
    );
    // A rule that covers only some mail also counts.
    const bank = rule('Bank', { recipient: 'bank.example' }, encrypt);
    assert.match(
      warnings(rule('Plain', condition), bank, rule('rest', { always: true })),
      /: 'Bank' applies/,
    );
    assert.match(
      warnings(rule('Held', { not: condition }, [{ do: 'hold' }]), rule('rest', { always: true })),
      /: 'Held' applies/,
    );
    assert.equal(warnings(rule('Secure', condition, encrypt), rule('rest', { always: true })), '');
    assert.equal(warnings(rule('Plain', { all: [{ direction: 'internal' }, condition] }), rest), '');
    assert.equal(warnings(rule('Plain', { all: [condition, { isEncrypted: true }] }), rest), '');
  });

  it('about meeting requests that are sent unencrypted although a rule requires encryption', () => {
    const warnings = (meetingRequests: string, action: object): string =>
      ruleWarnings([rule('Board', outgoing, [action])], { meetingRequests });
    const requiredEncryption = { do: 'encrypt', methods: ['smime'], otherwise: 'hold' };
    assert.match(
      warnings('signed', requiredEncryption),
      /^meetingRequests: .*unencrypted, even under 'Board'$/,
    );
    assert.equal(warnings('encrypted', requiredEncryption), '');
    assert.equal(warnings('untouched', { ...requiredEncryption, otherwise: 'clear' }), '');
  });

  it('about commands that cannot be typed or are ambiguous', () => {
    const warnings = (commands: object): string => ruleWarnings([], { commands });
    assert.match(warnings({ secure: '{secure}' }), /^commands\.secure: '\{secure\}' is not a valid command/);
    assert.match(
      warnings({ secure: ['sicher', 'x'], open: 'Sicher' }),
      /\{sicher\} also belongs to the command 'secure'/,
    );
    assert.equal(warnings({ secure: ['secure', 'sicher', 'veilig'] }), '');
  });

  it('in bounded time, even for thousands of rules', () => {
    const rules = Array.from({ length: 3000 }, (_, i) =>
      rule(
        `${i}`,
        { all: [outgoing, { sender: `a${i}@example.org` }, ...(i % 2 ? [{ command: 'plain' }] : [])] },
        encrypt,
      ),
    );
    const started = process.cpuUsage();
    ruleWarnings(rules, { commands: { plain: 'plain' } });
    assert.ok(process.cpuUsage(started).user < 5_000_000);
  });
});
