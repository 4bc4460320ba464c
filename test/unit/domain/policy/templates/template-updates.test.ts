/** Rule sets with the ready-made content rules of release 0.3.0: what is offered, what is added, and what never changes. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import { answersSchema, firstRunDecider } from '#domain/admin/setup/first-run.ts';
import { type Condition, flattenConditions } from '#domain/policy/conditions/condition.ts';
import { compileRuleSet } from '#domain/policy/rules/compile.ts';
import type { Rule } from '#domain/policy/rules/rule.ts';
import { parseRuleSet, type RuleSet, ruleSetSchema } from '#domain/policy/rules/rule-set.ts';
import { ruleSetSchemaVersion } from '#domain/policy/rules/rule-set-record.ts';
import { CONTENT_INDICATORS, templateCondition } from '#domain/policy/templates/content-indicators.ts';
import { withContentTemplate } from '#domain/policy/templates/content-templates.ts';
import { ruleSetTemplate } from '#domain/policy/templates/rule-set-templates.ts';
import { CONTENT_TEMPLATES } from '#domain/policy/templates/template-names.ts';
import { findTemplateUpdates } from '#domain/policy/templates/template-updates.ts';
import { describeRuleChange } from '#node/admin/features/policy/rules/describe-rule-change.ts';
import { planRules } from '#node/admin/features/system/setup/plan-rules.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { releasedTemplates } from '#test/support/released-templates.ts';

const RELEASED = releasedTemplates();
const HEALTH = RELEASED.rules[0]!;
const REST = RELEASED.rules.at(-1)!;
const LOGO = { sha256: 'a'.repeat(64), description: 'Logo' };

const withRules = (...rules: Rule[]): RuleSet => ({ ...RELEASED, rules: [...rules, REST] });
const ruleNames = ({ rules }: RuleSet): string[] => rules.map(({ name }) => name);

function searchKeys(ruleSet: RuleSet): Record<string, string[]> {
  const { rules, monitors } = compileRuleSet(ruleSet);
  return Object.fromEntries(
    [...monitors, ...rules]
      .filter(({ searches }) => searches.length > 0)
      .map(({ rule, searches }) => [rule.name, searches.map(({ key }) => key)]),
  );
}

function assertValid(ruleSet: RuleSet): void {
  assert.deepEqual(parseRuleSet(ruleSet), { ruleSet, warnings: [] });
}

describe('the keys under which decision records store counts', () => {
  // Computed by release 0.3.0.
  const TEMPLATE_KEYS = {
    'Health data': ['9f5b7c27b6c949241199', 'a9bab5fa12f61a1fed6a'],
    'Financial data': ['d5663514c0ab1c9621a3', '8ea2f7fd1095757f21bd'],
    'Legal matters': ['37f5ae590a96d7248581', '359f0c5e7dd2a75ad649'],
  };

  it('are those of the release', () => {
    const { answers } = JSON.parse(readFileSync('test/system/upgrade/fixtures/8021e53-single.json', 'utf8'));
    assert.deepEqual(searchKeys(ruleSetSchema.parse(answers.policy.published.book)), {
      'Bank data, monitored': ['96dfdecd8b143ca700a4'],
      'Health data': ['9ec935a69d4a966faf37'],
    });
    assert.deepEqual(searchKeys(RELEASED), TEMPLATE_KEYS);
    assert.equal(ruleSetSchemaVersion(RELEASED), 7);
  });

  it('stay the same when the new templates are added', () => {
    const updated = CONTENT_TEMPLATES.reduce(
      (ruleSet, name) => withContentTemplate(ruleSet, name)!,
      RELEASED,
    );
    assert.partialDeepStrictEqual(searchKeys(updated), TEMPLATE_KEYS);
  });

  it('depend on which pictures are known, but not on their order or description', () => {
    const banner = { sha256: 'b'.repeat(64), description: 'Banner' };
    const keys = (...knownPictures: (typeof LOGO)[]) => searchKeys({ ...RELEASED, knownPictures });
    assert.notDeepEqual(keys(LOGO), keys(banner));
    assert.notDeepEqual(keys(LOGO), TEMPLATE_KEYS);
    assert.deepEqual(keys(LOGO, banner), keys({ ...banner, description: 'Other' }, LOGO));
    assert.deepEqual(keys(), TEMPLATE_KEYS);
    assert.equal(ruleSetSchemaVersion({ ...RELEASED, knownPictures: [LOGO] }), 8);
  });
});

describe('a newer template', () => {
  it('is offered until a rule with it is enforced or disabled', () => {
    const offer = {
      template: 'health',
      earlierRules: ['Health data'],
      earlierLists: ['health-documents', 'health-terms'],
      monitorRules: [],
    };
    assert.deepEqual(findTemplateUpdates(withRules(HEALTH)), [offer]);
    const updated = withContentTemplate(withRules(HEALTH), 'health')!;
    assert.deepEqual(findTemplateUpdates(updated), [{ ...offer, monitorRules: ['Health data v2'] }]);
    for (const decision of [{ monitor: false }, { disabled: true }]) {
      const rules = updated.rules.with(0, { ...updated.rules[0]!, ...decision });
      assert.deepEqual(findTemplateUpdates({ ...updated, rules }), []);
    }
    assert.equal(withContentTemplate(updated, 'health'), null);
  });

  it('is still offered when another template, which shares lists with it, is enforced', () => {
    const ruleSet = withContentTemplate(withRules(HEALTH), 'finance', { monitor: false })!;
    assert.partialDeepStrictEqual(findTemplateUpdates(ruleSet), [{ template: 'health', monitorRules: [] }]);
  });

  it('is not offered for a new installation or a disabled rule, but can still be added next to the disabled rule', () => {
    for (const template of CONTENT_TEMPLATES)
      assert.deepEqual(findTemplateUpdates(ruleSetTemplate(template)), []);
    const disabled = withRules({ ...HEALTH, disabled: true });
    assert.deepEqual(findTemplateUpdates(disabled), []);
    assert.deepEqual(ruleNames(withContentTemplate(disabled, 'health')!), [
      'Health data',
      'Health data v2',
      REST.name,
    ]);
  });

  it('is added in monitor mode above the earlier rule, which stays as it is with its lists', () => {
    for (const [index, template] of CONTENT_TEMPLATES.entries()) {
      const earlier = RELEASED.rules[index]!;
      const updated = withContentTemplate(RELEASED, template)!;
      assertValid(updated);
      assert.deepEqual(updated.rules[index], {
        name: `${earlier.name} v2`,
        monitor: true,
        when: { all: [{ direction: 'outgoing' }, templateCondition(template, 'match')] },
        passes: earlier.passes,
      });
      assert.deepEqual(updated.rules.toSpliced(index, 1), releasedTemplates().rules);
      assert.deepEqual(updated.lists, {
        ...CONTENT_INDICATORS[template].lists,
        ...releasedTemplates().lists,
      });
    }
  });

  it("keeps the operator's actions, conditions, places, additions and choice for unreadable content", () => {
    const common = { in: ['attachments' as const], unreadable: 'hold' as const };
    const customContent = {
      words: ['Ward 7'],
      patterns: ['/PAT-\\d{7}/'],
      detectors: ['iban' as const],
      ...common,
    };
    const sender: Condition = { not: { sender: 'press@example.org' } };
    const any: Condition[] = [
      {
        content: {
          ...customContent,
          words: ['list:health-documents', 'Ward 7'],
          detectors: ['uk-nhs', 'iban'],
        },
      },
      { subjectContains: 'patient' },
      { content: { words: ['LIST:Health-Terms'], atLeast: 5, ...common } },
    ];
    const edited: Rule = {
      name: 'Clinic',
      when: { all: [sender, { any }] },
      passes: [{ actions: [{ do: 'hold' }] }],
    };
    const updated = withContentTemplate(withRules(edited), 'health')!;
    assertValid(updated);
    const current = templateCondition('health', 'hold') as { any: Condition[] };
    for (const single of flattenConditions(current)) if ('content' in single) single.content.in = common.in;
    assert.deepEqual(updated.rules[0], {
      name: 'Clinic v2',
      monitor: true,
      when: {
        all: [sender, { any: [...current.any, { content: customContent }, { subjectContains: 'patient' }] }],
      },
      passes: edited.passes,
    });
  });

  it('is added for each copy of the earlier rule, under a free name', () => {
    const copy: Rule = {
      ...HEALTH,
      name: 'Health data v2',
      when: { all: [{ recipient: 'lab.example' }, HEALTH.when] },
    };
    const ruleSet = withRules(copy, HEALTH);
    const updated = withContentTemplate(ruleSet, 'health', { name: 'Lab', encryptUnreadable: false })!;
    assertValid(updated);
    assert.deepEqual(ruleNames(updated), [
      'Lab',
      'Health data v2',
      'Health data v3',
      'Health data',
      REST.name,
    ]);
    assert.doesNotMatch(JSON.stringify(updated.rules[2]), /"match"/);
    assert.equal(withContentTemplate(ruleSet, 'health', { name: REST.name }), null);
  });

  it('is shown to an approver in full, as is a known picture', () => {
    const updated = CONTENT_TEMPLATES.reduce(
      (ruleSet, name) => withContentTemplate(ruleSet, name)!,
      RELEASED,
    );
    const text = describeRuleChange(RELEASED, { ...updated, knownPictures: [LOGO] });
    assert.doesNotMatch(text, /Incomplete|Warning|^- /m);
    assert.ok(text.split('\n').includes(`+ Known picture: SHA-256 ${LOGO.sha256}, Logo`));
  });
});

it('an option that a template leaves undefined needs no newer schema version', () => {
  const sign = { do: 'sign', form: 'clear', onlyIfTrusted: undefined } as const;
  const rule: Rule = { name: 'Sign', when: { direction: 'outgoing' }, passes: [{ actions: [sign] }] };
  assert.equal(ruleSetSchemaVersion({ version: 1, commands: {}, rules: [rule] }), 1);
});

describe('running the setup again', () => {
  function rerun(book: RuleSet, content: string[]): RuleSet {
    const saved = { published: { book, by: 'cli', atMs: 1 }, previousPosition: 1n };
    const deps = { settings: {}, models: { policy: { get: () => saved } } } as unknown as ServiceDeps;
    const answers = answersSchema.parse({ encryption: { content } });
    const { ruleSet } = planRules(
      deps,
      { ...firstRunDecider.initialState, answers, rulesAnsweredAt: 2 },
      false,
    );
    if (ruleSet) assertValid(ruleSet);
    return ruleSet ?? book;
  }
  const contentRules = ({ rules }: RuleSet): Rule[] =>
    rules.filter(({ when }) => flattenConditions(when).some((single) => 'content' in single));

  it('publishes nothing if the answers are the same', () => {
    const stored: RuleSet = JSON.parse(JSON.stringify(rerun(RELEASED, ['health'])));
    assert.equal(rerun(stored, ['health']), stored);
  });

  it('neither drops nor duplicates an earlier rule, whatever the answer', () => {
    const when: Condition = { all: [{ sender: 'list:wards' }, { command: 'ward' }, HEALTH.when] };
    const rule = { ...HEALTH, when };
    const lists = { ...RELEASED.lists, wards: ['ward@example.org'], 'health-terms': ['a', 'b', 'c'] };
    const published = { ...withRules(rule), lists, commands: { ward: 'ward' } };
    for (const content of [['health'], []]) {
      const result = rerun(published, content);
      assert.deepEqual(contentRules(result), [rule]);
      assert.deepEqual(Object.keys(result.lists!).sort(), ['health-documents', 'health-terms', 'wards']);
      assert.deepEqual(result.lists!['health-terms'], ['a', 'b', 'c']);
      assert.deepEqual(
        ruleNames(result).filter((name) => /Health|Other/.test(name)),
        ['Health data', 'Other outgoing mail'],
      );
      assert.equal(rerun(result, content), result);
    }
  });

  it('keeps a rule in monitor mode and the known pictures, and adds other templates', () => {
    const published = { ...withContentTemplate(withRules(HEALTH), 'health')!, knownPictures: [LOGO] };
    published.lists!['template-enclosure-words'] = ['herewith'];
    const result = rerun(published, ['health', 'legal']);
    assert.deepEqual(result.lists!['template-enclosure-words'], ['herewith']);
    assert.deepEqual(
      contentRules(result).map(({ name, monitor }) => ({ name, monitor })),
      [
        { name: 'Legal matters', monitor: undefined },
        { name: 'Health data v2', monitor: true },
        { name: 'Health data', monitor: undefined },
      ],
    );
    assert.deepEqual(result.knownPictures, [LOGO]);
  });

  it('enforces the chosen template if the earlier rule was in monitor mode', () => {
    const result = rerun(withRules({ ...HEALTH, monitor: true }), ['health']);
    assert.deepEqual(
      contentRules(result).map(({ monitor }) => monitor),
      [undefined],
    );
  });
});
