/** Conditions on content and monitor mode, given the counts of a message. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { ruleOnlyRecipients } from '#domain/policy/analysis/rule-only-recipients.ts';
import type { ContentSearch } from '#domain/policy/conditions/content-condition.ts';
import { type ContentFinding, NOTHING_FOUND } from '#domain/policy/content-facts.ts';
import type { MailFacts, RecipientFacts } from '#domain/policy/facts.ts';
import { OVERRIDES } from '#domain/policy/overrides.ts';
import { decide } from '#domain/policy/planning/decide.ts';
import { monitorMatches } from '#domain/policy/planning/monitor-rules.ts';
import type { RecipientPlan } from '#domain/policy/planning/plan.ts';
import { planEffectKey } from '#domain/policy/planning/plan.ts';
import { monitorSearches, requiredSearches } from '#domain/policy/planning/required-content.ts';
import { describePlan } from '#domain/policy/planning/result-text.ts';
import { formatReason } from '#domain/policy/reasons.ts';
import { type CompiledRuleSet, compileRuleSet } from '#domain/policy/rules/compile.ts';
import { coverageGaps } from '#domain/policy/rules/coverage.ts';
import { ruleSetSchemaVersion } from '#domain/policy/rules/rule-set-record.ts';
import { fuzzSeed } from '#test/support/fault/mutation.ts';
import { compileRules, conditionWarnings, mail, partner, refusal, ruleWarnings } from './facts.ts';

const ENCRYPT = { do: 'encrypt', methods: ['smime'], otherwise: 'back-to-sender' };
const NOTHING = { do: 'nothing' };
const HOLD = { do: 'hold' };
const BOUNCE = { do: 'backToSender' };
const rule = (name: string, when: object, action: object, more = {}) => ({
  name,
  when,
  passes: [{ actions: [action] }],
  ...more,
});
const CATCH_ALL = rule('rest', { always: true }, NOTHING);
const ibans = (unreadable: string, more = {}) => ({ content: { detectors: ['iban'], unreadable, ...more } });

const UNREADABLE: ContentFinding = { counts: {}, unreadable: ['no-text'] };
const TWO_IBANS: ContentFinding = { counts: { iban: 2 }, unreadable: [] };

type FindingLookup = (search: ContentSearch) => ContentFinding;

const withFindings = (
  facts: RecipientFacts,
  searches: readonly ContentSearch[],
  findingFor: FindingLookup,
) => ({
  ...facts,
  content: {
    ...facts.content,
    ...Object.fromEntries(searches.map((search) => [search.key, findingFor(search)])),
  },
});

const planFor = (
  rules: CompiledRuleSet,
  message: MailFacts,
  recipient: RecipientFacts,
  overrides: string[] = [],
): RecipientPlan =>
  decide(() => rules, {
    mail: message,
    recipients: [recipient],
    past: overrides,
    isPortalCopy: false,
    wordsGiven: [],
  })[0]!;

/** As in the pipeline: only the searches that the rules require are run. */
function searchAndPlan(
  rules: CompiledRuleSet,
  findingFor: FindingLookup,
  overrides: string[] = [],
  message = mail,
  recipient = partner,
): RecipientPlan {
  const searched = withFindings(
    recipient,
    requiredSearches(rules, message, recipient, overrides),
    findingFor,
  );
  const monitored = monitorSearches(
    rules,
    message,
    searched,
    planFor(rules, message, searched, overrides).rule,
  );
  return planFor(rules, message, withFindings(searched, monitored, findingFor), overrides);
}

const result = (rules: object[], finding: ContentFinding, overrides: string[] = []): string =>
  describePlan(searchAndPlan(compileRules(rules), () => finding, overrides)).result;

const ENCRYPTED = 'encrypted by smime';
const UNCHANGED = 'passed on as it is';
const QUARANTINED = 'held: content-unreadable';

describe('a condition on content', () => {
  it('sums the counts up to its threshold', () => {
    const rules = [rule('x', ibans('hold', { words: ['salary'], atLeast: 3 }), ENCRYPT), CATCH_ALL];
    assert.equal(result(rules, TWO_IBANS), UNCHANGED);
    assert.equal(result(rules, { ...TWO_IBANS, counts: { iban: 2, words: 1 } }), ENCRYPTED);
  });

  for (const { unreadable, plain, negated } of [
    { unreadable: 'match', plain: ENCRYPTED, negated: UNCHANGED },
    { unreadable: 'no-match', plain: UNCHANGED, negated: ENCRYPTED },
    { unreadable: 'hold', plain: QUARANTINED, negated: QUARANTINED },
  ] as const)
    it(`applies the setting "unreadable: ${unreadable}" only if the readable parts do not match`, () => {
      const rules = [rule('x', ibans(unreadable), ENCRYPT), CATCH_ALL];
      assert.equal(result(rules, UNREADABLE), plain);
      assert.equal(result([rule('x', { not: ibans(unreadable) }, ENCRYPT), CATCH_ALL], UNREADABLE), negated);
      assert.equal(result(rules, { ...UNREADABLE, counts: TWO_IBANS.counts }), ENCRYPTED);
      assert.equal(result(rules, NOTHING_FOUND), UNCHANGED);
    });

  it('does not quarantine a message that would be treated alike either way', () => {
    assert.equal(
      result([rule('x', ibans('hold'), ENCRYPT), rule('y', { always: true }, ENCRYPT)], UNREADABLE),
      ENCRYPTED,
    );
  });

  it('is released past all rules that stop unreadable content at once, but is still encrypted by a later rule', () => {
    const stops = [rule('a', ibans('hold'), HOLD), rule('b', ibans('hold', { in: ['body'] }), BOUNCE)];
    const { end } = searchAndPlan(compileRules([...stops, CATCH_ALL]), () => UNREADABLE);
    assert.ok(end.kind === 'hold');
    assert.equal(end.override, OVERRIDES.unreadable);
    const overrides = [OVERRIDES.unreadable];
    assert.equal(result([...stops, CATCH_ALL], UNREADABLE, overrides), UNCHANGED);
    assert.equal(
      result([...stops, rule('c', ibans('hold'), ENCRYPT), CATCH_ALL], UNREADABLE, overrides),
      ENCRYPTED,
    );
    assert.equal(result([...stops, CATCH_ALL], TWO_IBANS, overrides), 'held: held by rule');
  });

  it('quarantines rather than guesses if a search is missing', () => {
    const { end } = planFor(compileRules([rule('x', ibans('no-match'), ENCRYPT), CATCH_ALL]), mail, partner);
    assert.ok(end.kind === 'hold');
    assert.equal(end.reason, 'content-not-searched');
  });

  it('is searched only if the decision depends on it', () => {
    const secure = rule('secure', { command: 'secure' }, ENCRYPT);
    const incoming = { all: [ibans('hold'), { direction: 'incoming' }] };
    const countSearches = (rules: object[], commands: string[] = []): number =>
      requiredSearches(
        compileRules([...rules, CATCH_ALL], { commands: { secure: 'secure' } }),
        { ...mail, commands: new Set(commands) },
        partner,
        [],
      ).length;
    assert.equal(countSearches([secure, rule('x', ibans('hold'), ENCRYPT)]), 1);
    assert.equal(countSearches([secure, rule('x', ibans('hold'), HOLD)], ['secure']), 1);
    assert.equal(
      countSearches([rule('all', { direction: 'outgoing' }, ENCRYPT), rule('x', ibans('hold'), HOLD)]),
      0,
    );
    assert.equal(countSearches([rule('x', incoming, HOLD)]), 0);
    assert.equal(countSearches([rule('x', ibans('hold'), HOLD, { disabled: true })]), 0);
  });

  it('has one line in the trace, however many conditions its rule has', () => {
    const when = { any: [ibans('match'), { content: { words: ['salary'], unreadable: 'match' } }] };
    const scanResult: FindingLookup = ({ query }) => ({
      ...UNREADABLE,
      counts: query.detectors.length > 0 ? { iban: 2 } : { words: 1 },
    });
    for (const monitor of [false, true]) {
      const { reasons } = searchAndPlan(
        compileRules([rule('x', when, ENCRYPT, { monitor }), CATCH_ALL]),
        scanResult,
      );
      assert.deepEqual(
        reasons.map(formatReason).filter((line) => line.startsWith('content for')),
        [
          "content for the rule 'x': IBAN × 2, listed words × 1, a part could not be read (a scan, picture or recording)",
        ],
      );
    }
  });

  it('lists in the trace only the counts of the alternative that matched', () => {
    const wordCondition = (entries: string[], more = {}) => ({
      content: { words: entries, unreadable: 'match', ...more },
    });
    const when = {
      any: [
        { all: [ibans('match'), wordCondition(['her'])] },
        wordCondition(['asthma', 'gout'], { near: ['list:people', 'patient'], atLeast: 2 }),
      ],
    };
    const plan = (hits: number, unreadable: ContentFinding['unreadable'], monitor = false) =>
      searchAndPlan(
        compileRules([rule('x', when, ENCRYPT, { monitor }), CATCH_ALL], { lists: { people: ['she has'] } }),
        ({ query }) => ({
          counts: query.detectors.length > 0 ? {} : { words: query.words[0]?.near ? hits : 5 },
          unreadable,
        }),
      );
    const contentLines = ({ reasons }: RecipientPlan): string[] =>
      reasons.map(formatReason).filter((line) => line.startsWith('content for'));
    for (const monitor of [false, true])
      assert.deepEqual(contentLines(plan(2, [], monitor)), [
        "content for the rule 'x': listed words × 2 (near: people, listed words)",
      ]);
    assert.deepEqual(plan(2, []).content?.findings, [{ rule: 'x', counts: { words: 2 }, unreadable: [] }]);
    assert.deepEqual(contentLines(plan(1, [])), []);
    const scanned = plan(1, UNREADABLE.unreadable);
    assert.deepEqual(contentLines(scanned), [
      "content for the rule 'x': a part could not be read (a scan, picture or recording)",
    ]);
    assert.equal(scanned.content?.notifiesSender, true);
  });

  it('is reported as a rejection by a rule if it bounces a message', () => {
    const bounced = searchAndPlan(
      compileRules([rule('x', ibans('hold'), { do: 'backToSender' }), CATCH_ALL]),
      () => TWO_IBANS,
    );
    assert.equal(formatReason(describePlan(bounced).resultCode), 'bounced: rejected by a rule');
  });

  it('is explained by counts, and to the sender only if it changed the outcome', () => {
    const scanResult = () => ({
      counts: { iban: 2, 'list:health': 1, 'pattern:1': 3 },
      unreadable: UNREADABLE.unreadable,
    });
    const first = rule('x', ibans('hold'), ENCRYPT);
    const plan = searchAndPlan(compileRules([first, CATCH_ALL]), scanResult);
    assert.equal(
      formatReason(plan.reasons.at(-1)!),
      "content for the rule 'x': IBAN × 2, words of the list health × 1, pattern #1 × 3, a part could not be read (a scan, picture or recording)",
    );
    const notifies = (rules: object[], options = {}) =>
      searchAndPlan(compileRules(rules, options), scanResult).content?.notifiesSender;
    const encryptRest = rule('y', { always: true }, ENCRYPT);
    assert.equal(notifies([first, CATCH_ALL]), true);
    assert.equal(notifies([rule('x', { not: ibans('hold') }, NOTHING), encryptRest]), true);
    assert.equal(notifies([first, encryptRest]), false);
    assert.equal(notifies([first, CATCH_ALL], { contentNotices: false }), false);
  });

  it('must say what to look for, and what happens to unreadable content', () => {
    assert.match(refusal({ content: { detectors: ['iban'] } }), /unreadable/);
    assert.match(refusal({ content: { unreadable: 'hold' } }), /specify words, patterns or detectors/);
    assert.match(refusal({ content: { words: ['list:gone'], unreadable: 'hold' } }), /unknown list 'gone'/);
    assert.match(
      conditionWarnings({ content: { words: ['a'], atLeast: 2, unreadable: 'hold' } }),
      /can never match/,
    );
  });
});

describe('a rule in monitor mode', () => {
  const monitor = { monitor: true };

  it('records what it would have done, if it is reached', () => {
    const rules = compileRules([
      rule('encrypts', ibans('match'), ENCRYPT, monitor),
      rule('bounces', ibans('hold'), BOUNCE, monitor),
      rule('any', { always: true }, HOLD, monitor),
      CATCH_ALL,
      rule('late', { always: true }, HOLD, monitor),
    ]);
    const matches = (finding: ContentFinding): string[] =>
      monitorMatches(searchAndPlan(rules, () => finding).reasons).map(
        (match) => `${match.rule} ${match.effect}`,
      );
    assert.deepEqual(matches(TWO_IBANS), ['encrypts encrypt', 'bounces bounce', 'any hold']);
    assert.deepEqual(matches(UNREADABLE), ['encrypts encrypt', 'bounces unreadable', 'any hold']);
    assert.deepEqual(matches(NOTHING_FOUND), ['any hold']);
    const failed = planFor(rules, mail, partner);
    assert.equal(failed.rule, 'rest');
    assert.match(failed.reasons.map(formatReason).join(), /'encrypts' could not be evaluated/);
  });

  it('does not hide later rules, count towards coverage, or accept recipients without a mailbox', () => {
    const monitorAll = rule('all', { always: true }, HOLD, monitor);
    assert.equal(ruleWarnings([monitorAll, CATCH_ALL]), '');
    assert.match(ruleWarnings([CATCH_ALL, monitorAll]), /never reached/);
    const { source: monitorOnly } = compileRules([monitorAll]);
    assert.equal(coverageGaps(monitorOnly).length, 3, 'one gap for each direction');
    assert.deepEqual(ruleOnlyRecipients(monitorOnly), []);
  });

  it('needs rule set schema 7', () => {
    const { source } = compileRules([rule('all', { always: true }, HOLD, monitor)]);
    assert.equal(ruleSetSchemaVersion(source), 7);
  });
});

describe('randomly generated content rules', () => {
  const WORDS = ['one', 'two', 'three'];
  const leaf = fc.oneof(
    {
      weight: 3,
      arbitrary: fc.record({
        content: fc.record({
          words: fc.constantFrom(...WORDS.map((word) => [word])),
          unreadable: fc.constantFrom('match', 'no-match', 'hold'),
        }),
      }),
    },
    fc.constantFrom<object>({ command: 'plain' }, { possible: 'smime' }, { direction: 'incoming' }),
  );
  const term = fc.oneof(leaf, fc.record({ not: leaf }));
  const terms = fc.array(term, { minLength: 2, maxLength: 2 });
  const action = fc.constantFrom<object>(
    ENCRYPT,
    ENCRYPT,
    { ...ENCRYPT, methods: ['pdf'] },
    NOTHING,
    HOLD,
    BOUNCE,
  );
  const scenario = fc.record({
    rules: fc.array(
      fc.tuple(
        fc.oneof(term, fc.record({ all: terms }), fc.record({ any: terms })),
        action,
        fc.constantFrom(false, false, true),
      ),
      { minLength: 1, maxLength: 10 },
    ),
    last: action,
    findings: fc.tuple(
      ...WORDS.map(() =>
        fc.constantFrom(NOTHING_FOUND, NOTHING_FOUND, UNREADABLE, { ...TWO_IBANS, counts: { words: 1 } }),
      ),
    ),
    hasCommand: fc.boolean(),
    key: fc.constantFrom('known', 'none', 'lookup failed'),
    overrides: fc.constantFrom<string[]>([], [OVERRIDES.unreadable]),
  });

  it('decide as if everything had been searched, and as if there were no monitor rules', async () => {
    let quarantined = 0;
    const property = fc.property(
      scenario,
      ({ rules: ruleSpecs, last, findings, hasCommand, key, overrides }) => {
        const generatedRules = ruleSpecs.map(([when, ruleAction, monitor], i) =>
          rule(`r${i}`, when, ruleAction, { monitor }),
        );
        const rules = compileRules([...generatedRules, rule('rest', { always: true }, last)], {
          commands: { plain: 'plain' },
        });
        const message = { ...mail, commands: new Set(hasCommand ? ['plain'] : []) };
        const failedLookups = [{ failure: 'key-lookup-failed', methods: ['smime'], why: '' }] as const;
        const recipient = {
          ...partner,
          possible: { ...partner.possible, smime: key === 'known' },
          ...(key === 'lookup failed' && { failedLookups }),
        };
        const scanResult: FindingLookup = ({ query }) =>
          findings[WORDS.indexOf(query.words[0]!.entries[0]!)]!;
        const plan = searchAndPlan(rules, scanResult, overrides, message, recipient);
        const acting = compileRuleSet({
          ...rules.source,
          rules: rules.source.rules.filter(({ monitor }) => !monitor),
        });
        const everything = withFindings(
          recipient,
          acting.rules.flatMap(({ searches }) => searches),
          scanResult,
        );
        assert.equal(planEffectKey(plan), planEffectKey(planFor(acting, message, everything, overrides)));
        if (describePlan(plan).result !== QUARANTINED) return;
        quarantined += 1;
        assert.deepEqual(overrides, [], 'a released message is not quarantined for the same reason again');
      },
    );
    await fc.assert(property, { seed: fuzzSeed(20_261_230), numRuns: 600 });
    assert.ok(quarantined > 10, `${quarantined} messages were unreadable`);
  });
});

it('the trace says if a message was released although a virus was found', () => {
  const { reasons } = searchAndPlan(compileRules([CATCH_ALL]), () => UNREADABLE, [OVERRIDES.virus]);
  assert.ok(reasons.map(formatReason).includes('released although a virus was found'));
});
