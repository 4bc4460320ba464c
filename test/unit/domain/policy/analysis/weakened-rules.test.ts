/** Finding the rules that another rule weakens. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { findWeakenedRules } from '#domain/policy/analysis/weakened-rules.ts';
import { withContentTemplate } from '#domain/policy/templates/content-templates.ts';
import { DEFAULT_RULE_SET } from '#domain/policy/templates/default-rule-set.ts';
import { ruleSetTemplate } from '#domain/policy/templates/rule-set-templates.ts';
import { CONTENT_TEMPLATES, RULE_SET_TEMPLATES } from '#domain/policy/templates/template-names.ts';
import { compileRules } from '../facts.ts';

const ENCRYPT = { do: 'encrypt', methods: ['smime', 'pdf'], otherwise: 'hold' };
const SIGN = { do: 'sign' };
const NOTHING = { do: 'nothing' };
const IBAN = { content: { detectors: ['iban'], unreadable: 'hold' } };
const CEO = { sender: 'ceo@example.org' };

/** Each rule is its condition followed by its actions. */
function warnings(...rules: object[][]): string {
  const named = rules.map(([when, ...actions], i) => ({ name: `r${i}`, when, passes: [{ actions }] }));
  return findWeakenedRules(compileRules(named).source)
    .map(({ message }) => message)
    .join();
}

it('names the protection that mail loses when an earlier rule matches instead of a later one', () => {
  for (const { earlierAction, actions, loss } of [
    { earlierAction: SIGN, actions: [ENCRYPT], loss: 'encryption' },
    { earlierAction: ENCRYPT, actions: [{ do: 'hold' }], loss: 'the block on delivery' },
    { earlierAction: ENCRYPT, actions: [{ ...ENCRYPT, headers: 'hidden' }], loss: 'the hidden subject' },
    {
      earlierAction: ENCRYPT,
      actions: [{ ...ENCRYPT, methods: ['smime'] }],
      loss: 'the restriction of encryption methods',
    },
    { earlierAction: { ...ENCRYPT, signIn: ['email'] }, actions: [ENCRYPT], loss: 'the stricter sign-in' },
    {
      earlierAction: SIGN,
      actions: [SIGN, { do: 'scan', infected: 'hold', unscannable: 'hold' }],
      loss: 'the virus scan',
    },
    { earlierAction: SIGN, actions: [SIGN, { do: 'alert', to: ['dpo@example.org'] }], loss: 'the alert' },
  ] as const)
    assert.match(
      warnings([CEO, earlierAction], [IBAN, ...actions]),
      new RegExp(`'r0' weakens .* 'r1'.* loses: ${loss}\\.`),
    );
  assert.match(warnings([{ sender: 'example.org' }, SIGN], [CEO, ENCRYPT]), /weakens/);
});

it('names each rule that is weakened', () => {
  assert.match(warnings([CEO, SIGN], [{ sizeOver: 9 }, ENCRYPT], [IBAN, ENCRYPT]), /'r1'.*'r2'/);
});

it('warns if a rule that the sender requests would weaken a later rule', () => {
  assert.match(warnings([{ sensitivity: 'private' }, ENCRYPT], [IBAN, { do: 'hold' }]), /would weaken/);
});

it('does not warn about deliberate exceptions or unrelated rules', () => {
  for (const later of [
    { direction: 'outgoing' },
    { sender: 'example.org' },
    { sender: 'cfo@example.org' },
    { all: [IBAN, { not: CEO }] },
  ])
    assert.equal(warnings([CEO, SIGN], [later, ENCRYPT]), '');
  assert.equal(warnings([IBAN, ENCRYPT], [CEO, SIGN]), '');
});

it('warns if an exception only adds a proof, receipt, alert or forward, and thereby drops encryption', () => {
  const outgoing = { direction: 'outgoing' };
  const alert = { do: 'alert', to: ['dpo@example.org'] };
  for (const action of [{ do: 'proof' }, { do: 'acknowledge' }, alert, { do: 'forward', to: alert.to }]) {
    assert.match(warnings([CEO, NOTHING, action], [outgoing, ENCRYPT]), /'r0' replaces the later rule 'r1'/);
    assert.equal(warnings([CEO, ENCRYPT, action], [outgoing, ENCRYPT]), '');
    assert.equal(warnings([CEO, NOTHING, action], [outgoing, SIGN]), '');
    assert.equal(warnings([CEO, NOTHING, action], [outgoing, ENCRYPT, action]), '');
    assert.equal(warnings([CEO, NOTHING, action], [{ all: [outgoing, { not: CEO }] }, ENCRYPT]), '');
  }
});

it('warns if a rule that the sender requests skips the archive copy of a later rule', () => {
  const archive = { deliverTo: 'archive@example.org', actions: [{ do: 'nothing' }] };
  const warningsWithArchive = (when: object, ...copies: object[]): string =>
    findWeakenedRules(
      compileRules([
        { name: 'first', when, passes: [...copies, { actions: [ENCRYPT] }] },
        { name: 'all', when: { direction: 'outgoing' }, passes: [archive, { actions: [SIGN] }] },
      ]).source,
    )
      .map(({ message }) => message)
      .join();
  assert.match(
    warningsWithArchive({ sensitivity: 'private' }),
    /'first' does not send .* to archive@example\.org\./,
  );
  assert.equal(warningsWithArchive({ sensitivity: 'private' }, archive), '');
  assert.equal(warningsWithArchive(CEO), '');
});

it('gives no warning for any template, with all content rules enforced', () => {
  const templates = RULE_SET_TEMPLATES.map((name) => ruleSetTemplate(name, ['ceo@example.org']));
  for (const template of [DEFAULT_RULE_SET, ...templates]) {
    const withContentRules = CONTENT_TEMPLATES.reduce(
      (ruleSet, name) => withContentTemplate(ruleSet, name)!,
      template,
    );
    assert.deepEqual(
      findWeakenedRules({
        ...withContentRules,
        rules: withContentRules.rules.map((rule) => ({ ...rule, monitor: false })),
      }),
      [],
    );
  }
});
