/** Which of the setup wizard's answers about the rules are equivalent. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { answersSchema } from '#domain/admin/setup/first-run.ts';
import { isSameRulesAnswer, toRuleChoices } from '#domain/admin/setup/saved-choices.ts';

const isSame = (a: object, b: object) => isSameRulesAnswer(answersSchema.parse(a), answersSchema.parse(b));

it('treats a saved answer and the form in which the wizard saves it again as equal', () => {
  const senders = ['hr@example.org'];
  const template = { rules: { book: 'board-and-hr', always: senders } };
  const resaved = { senders, withoutKey: 'pdf', otherMail: 'encrypt-if-possible', journalWithoutTls: false };
  assert.ok(isSame(template, { encryption: resaved }));
  assert.ok(
    isSame(
      { encryption: { content: ['legal', 'health'] } },
      { encryption: { content: ['health', 'legal'] } },
    ),
  );
  assert.ok(!isSame(template, { encryption: { ...resaved, senders: ['board@example.org'] } }));
  assert.ok(!isSame({}, { encryption: {} }));
});

it('shows a saved template as choices, and nothing before the first answer', () => {
  const choices = toRuleChoices(answersSchema.parse({ rules: { book: 'everything-or-pdf' } }));
  assert.equal(choices?.always, true);
  assert.equal(choices?.withoutKey, 'pdf');
  assert.equal(toRuleChoices({}), null);
});
