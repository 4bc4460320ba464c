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
const REST = rule('rest', { always: true }, NOTHING);
const ibans = (unreadable: string, more = {}) => ({ content: { detectors: ['iban'], unreadable, ...more } });

const SCAN: ContentFinding = { counts: {}, unreadable: ['no-text'] };
const TWO: ContentFinding = { counts: { iban: 2 }, unreadable: [] };

type FindingLookup = (search: ContentSearch) => ContentFinding;

const withFindings = (facts: RecipientFacts, searches: readonly ContentSearch[], found: FindingLookup) => ({
  ...facts,
  content: { ...facts.content, ...Object.fromEntries(searches.map((search) => [search.key, found(search)])) },
});

const planFor = (
  rules: CompiledRuleSet,
  mailFacts: MailFacts,
  recipient: RecipientFacts,
  past: string[] = [],
): RecipientPlan =>
  decide(() => rules, {
    mail: mailFacts,
    recipients: [recipient],
    past,
    isPortalCopy: false,
    wordsGiven: [],
  })[0]!;

/** As in the pipeline: only the searches that are asked for are made. */
function searchAndPlan(
  rules: CompiledRuleSet,
  found: FindingLookup,
  past: string[] = [],
  mailFacts = mail,
  to = partner,
): RecipientPlan {
  const searched = withFindings(to, requiredSearches(rules, mailFacts, to, past), found);
  const monitored = monitorSearches(
    rules,
    mailFacts,
    searched,
    planFor(rules, mailFacts, searched, past).rule,
  );
  return planFor(rules, mailFacts, withFindings(searched, monitored, found), past);
}

const result = (rules: object[], finding: ContentFinding, past: string[] = []): string =>
  describePlan(searchAndPlan(compileRules(rules), () => finding, past)).result;

const ENCRYPTED = 'encrypted by smime';
const UNCHANGED = 'passed on as it is';
const QUARANTINED = 'held: content-unreadable';

describe('a condition on content', () => {
  it('sums the counts up to its threshold', () => {
    const rules = [rule('x', ibans('hold', { words: ['salary'], atLeast: 3 }), ENCRYPT), REST];
    assert.equal(result(rules, TWO), UNCHANGED);
    assert.equal(result(rules, { ...TWO, counts: { iban: 2, words: 1 } }), ENCRYPTED);
  });

  for (const [unreadable, plain, negated] of [
    ['match', ENCRYPTED, UNCHANGED],
    ['no-match', UNCHANGED, ENCRYPTED],
    ['hold', QUARANTINED, QUARANTINED],
  ] as const)
    it(`follows unreadable: ${unreadable}, unless the readable parts decide`, () => {
      const rules = [rule('x', ibans(unreadable), ENCRYPT), REST];
      assert.equal(result(rules, SCAN), plain);
      assert.equal(result([rule('x', { not: ibans(unreadable) }, ENCRYPT), REST], SCAN), negated);
      assert.equal(result(rules, { ...SCAN, counts: TWO.counts }), ENCRYPTED);
      assert.equal(result(rules, NOTHING_FOUND), UNCHANGED);
    });

  it('does not quarantine a message that would be treated alike either way', () => {
    assert.equal(
      result([rule('x', ibans('hold'), ENCRYPT), rule('y', { always: true }, ENCRYPT)], SCAN),
      ENCRYPTED,
    );
  });

  it('lets one release pass every rule that would stop unreadable content, but none that would encrypt it', () => {
    const stops = [rule('a', ibans('hold'), HOLD), rule('b', ibans('hold', { in: ['body'] }), BOUNCE)];
    const { end } = searchAndPlan(compileRules([...stops, REST]), () => SCAN);
    assert.equal(end.kind === 'hold' && end.override, OVERRIDES.unreadable);
    const past = [OVERRIDES.unreadable];
    assert.equal(result([...stops, REST], SCAN, past), UNCHANGED);
    assert.equal(result([...stops, rule('c', ibans('hold'), ENCRYPT), REST], SCAN, past), ENCRYPTED);
    assert.equal(result([...stops, REST], TWO, past), 'held: held by rule');
  });

  it('quarantines rather than guesses if a search is missing', () => {
    const { end } = planFor(compileRules([rule('x', ibans('no-match'), ENCRYPT), REST]), mail, partner);
    assert.equal(end.kind === 'hold' && end.reason, 'content-not-searched');
  });

  it('is searched only if the decision depends on it', () => {
    const secure = rule('secure', { command: 'secure' }, ENCRYPT);
    const incoming = { all: [ibans('hold'), { direction: 'incoming' }] };
    const count = (rules: object[], commands: string[] = []): number =>
      requiredSearches(
        compileRules([...rules, REST], { commands: { secure: 'secure' } }),
        { ...mail, commands: new Set(commands) },
        partner,
        [],
      ).length;
    assert.equal(count([secure, rule('x', ibans('hold'), ENCRYPT)]), 1);
    assert.equal(count([secure, rule('x', ibans('hold'), HOLD)], ['secure']), 1);
    assert.equal(count([rule('all', { direction: 'outgoing' }, ENCRYPT), rule('x', ibans('hold'), HOLD)]), 0);
    assert.equal(count([rule('x', incoming, HOLD)]), 0);
    assert.equal(count([rule('x', ibans('hold'), HOLD, { disabled: true })]), 0);
  });

  it('has one line in the trace, however many conditions its rule has', () => {
    const when = { any: [ibans('match'), { content: { words: ['salary'], unreadable: 'match' } }] };
    const scanResult: FindingLookup = ({ query }) => ({
      ...SCAN,
      counts: query.detectors.length > 0 ? { iban: 2 } : { words: 1 },
    });
    for (const monitor of [false, true]) {
      const { reasons } = searchAndPlan(
        compileRules([rule('x', when, ENCRYPT, { monitor }), REST]),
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

  it('reports only the alternative that holds if its rule has supporting words', () => {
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
        compileRules([rule('x', when, ENCRYPT, { monitor }), REST], { lists: { people: ['she has'] } }),
        ({ query }) => ({
          counts: query.detectors.length > 0 ? {} : { words: query.words[0]?.near ? hits : 5 },
          unreadable,
        }),
      );
    const lines = ({ reasons }: RecipientPlan): string[] =>
      reasons.map(formatReason).filter((line) => line.startsWith('content for'));
    for (const monitor of [false, true])
      assert.deepEqual(lines(plan(2, [], monitor)), [
        "content for the rule 'x': listed words × 2 (near: people, listed words)",
      ]);
    assert.deepEqual(plan(2, []).content?.findings, [{ rule: 'x', counts: { words: 2 }, unreadable: [] }]);
    assert.deepEqual(lines(plan(1, [])), []);
    const scanned = plan(1, SCAN.unreadable);
    assert.deepEqual(lines(scanned), [
      "content for the rule 'x': a part could not be read (a scan, picture or recording)",
    ]);
    assert.equal(scanned.content?.notifiesSender, true);
  });

  it('explains a bounce as a rejection by a rule, and a release despite a virus finding', () => {
    const bounced = searchAndPlan(
      compileRules([rule('x', ibans('hold'), { do: 'backToSender' }), REST]),
      () => TWO,
    );
    assert.equal(formatReason(describePlan(bounced).resultCode), 'bounced: rejected by a rule');
    const { reasons } = searchAndPlan(compileRules([REST]), () => SCAN, [OVERRIDES.virus]);
    assert.ok(reasons.map(formatReason).includes('released although a virus was found'));
  });

  it('is explained by counts, and to the sender only if it changed the outcome', () => {
    const scanResult = () => ({
      counts: { iban: 2, 'list:health': 1, 'pattern:1': 3 },
      unreadable: SCAN.unreadable,
    });
    const first = rule('x', ibans('hold'), ENCRYPT);
    const plan = searchAndPlan(compileRules([first, REST]), scanResult);
    assert.equal(
      formatReason(plan.reasons.at(-1)!),
      "content for the rule 'x': IBAN × 2, words of the list health × 1, pattern #1 × 3, a part could not be read (a scan, picture or recording)",
    );
    const notifies = (rules: object[], options = {}) =>
      searchAndPlan(compileRules(rules, options), scanResult).content?.notifiesSender;
    const encryptRest = rule('y', { always: true }, ENCRYPT);
    assert.equal(notifies([first, REST]), true);
    assert.equal(notifies([rule('x', { not: ibans('hold') }, NOTHING), encryptRest]), true);
    assert.equal(notifies([first, encryptRest]), false);
    assert.equal(notifies([first, REST], { contentNotices: false }), false);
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
      rule('doubts', ibans('hold'), BOUNCE, monitor),
      rule('any', { always: true }, HOLD, monitor),
      REST,
      rule('late', { always: true }, HOLD, monitor),
    ]);
    const matches = (finding: ContentFinding): string[] =>
      monitorMatches(searchAndPlan(rules, () => finding).reasons).map(
        (match) => `${match.rule} ${match.effect}`,
      );
    assert.deepEqual(matches(TWO), ['encrypts encrypt', 'doubts bounce', 'any hold']);
    assert.deepEqual(matches(SCAN), ['encrypts encrypt', 'doubts unreadable', 'any hold']);
    assert.deepEqual(matches(NOTHING_FOUND), ['any hold']);
    const failed = planFor(rules, mail, partner);
    assert.equal(failed.rule, 'rest');
    assert.match(failed.reasons.map(formatReason).join(), /'encrypts' could not be evaluated/);
  });

  it('does not hide later rules, count towards coverage, or accept recipients without a mailbox', () => {
    const all = rule('all', { always: true }, HOLD, monitor);
    assert.equal(ruleWarnings([all, REST]), '');
    assert.match(ruleWarnings([REST, all]), /never reached/);
    const { source: only } = compileRules([all]);
    assert.equal(coverageGaps(only).length, 3);
    assert.deepEqual(ruleOnlyRecipients(only), []);
    assert.equal(ruleSetSchemaVersion(only), 7);
  });
});

describe('any rules on content', () => {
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
        fc.constantFrom(NOTHING_FOUND, NOTHING_FOUND, SCAN, { ...TWO, counts: { words: 1 } }),
      ),
    ),
    hasCommand: fc.boolean(),
    key: fc.constantFrom('known', 'none', 'lookup failed'),
    past: fc.constantFrom<string[]>([], [OVERRIDES.unreadable]),
  });

  it('decide as if everything had been searched, and as if there were no monitor rules', async () => {
    let quarantined = 0;
    const property = fc.property(scenario, ({ rules: written, last, findings, hasCommand, key, past }) => {
      const listed = written.map(([when, act, monitor], i) => rule(`r${i}`, when, act, { monitor }));
      const rules = compileRules([...listed, rule('rest', { always: true }, last)], {
        commands: { plain: 'plain' },
      });
      const mailFacts = { ...mail, commands: new Set(hasCommand ? ['plain'] : []) };
      const failedLookups = [{ failure: 'key-lookup-failed', methods: ['smime'], why: '' }] as const;
      const to = {
        ...partner,
        possible: { ...partner.possible, smime: key === 'known' },
        ...(key === 'lookup failed' && { failedLookups }),
      };
      const scanResult: FindingLookup = ({ query }) => findings[WORDS.indexOf(query.words[0]!.entries[0]!)]!;
      const plan = searchAndPlan(rules, scanResult, past, mailFacts, to);
      const acting = compileRuleSet({
        ...rules.source,
        rules: rules.source.rules.filter(({ monitor }) => !monitor),
      });
      const everything = withFindings(
        to,
        acting.rules.flatMap(({ searches }) => searches),
        scanResult,
      );
      assert.equal(planEffectKey(plan), planEffectKey(planFor(acting, mailFacts, everything, past)));
      if (describePlan(plan).result !== QUARANTINED) return;
      quarantined += 1;
      assert.deepEqual(past, [], 'a released message is not quarantined for the same reason again');
    });
    await fc.assert(property, { seed: fuzzSeed(20_261_230), numRuns: 600 });
    assert.ok(quarantined > 10, `${quarantined} messages were unreadable`);
  });
});
