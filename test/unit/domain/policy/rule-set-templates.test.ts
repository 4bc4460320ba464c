/** Subject commands under the ready-made rule sets. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { markedWords, withoutCommands } from '#domain/formats/mime/subject.ts';
import { compileRuleSet } from '#domain/policy/compile.ts';
import { effectiveCommands } from '#domain/policy/key-commands.ts';
import { planWithCommands } from '#domain/policy/plan-commands.ts';
import { parseRuleSet, type RuleSet } from '#domain/policy/rule-set.ts';
import { RULE_SET_TEMPLATES, ruleSetTemplate } from '#domain/policy/rule-set-templates.ts';
import { commandsGiven } from '#domain/policy/subject-commands.ts';
import { doubtsOf, mail, partner } from './facts.ts';

const keyless = { ...partner, possible: { smime: false, openpgp: false, pdf: true } };
const wherePossible = ruleSetTemplate('where-possible');

function outcome(subject: string, book: RuleSet = wherePossible, recipient = keyless): string {
  const commands = commandsGiven(markedWords(subject), effectiveCommands(book.commands));
  const { end, copies } = planWithCommands(
    compileRuleSet(book),
    { ...mail, subject, commands },
    recipient,
    [],
  );
  return end.kind === 'back-to-sender' ? end.failure : (copies[0]?.protection.encrypt ?? 'unencrypted');
}

describe('the ready-made rule sets', () => {
  it('encrypt on a command in braces or square brackets, and remove it', () => {
    const words = new Set(Object.values(effectiveCommands(wherePossible.commands)).flat());
    for (const command of [
      '{secure}',
      '[secure]',
      '[ SECURE ]',
      '{encrypt}',
      '[Encrypt]',
      '[sicher]',
      '｛secure｝',
      '［secure］',
    ]) {
      assert.equal(outcome(`Re: ${command} Results`), 'pdf', command);
      assert.equal(withoutCommands(`Re: ${command} [list] Results`, words), 'Re: [list] Results');
    }
    assert.equal(outcome('{secrue} {secure}'), 'pdf');
  });

  it('bounce a mistyped command', () => {
    const typos =
      '{secrue} {scure} {SEKURE} {encyrpt} {encrypted} {encryption} {secure!} {secure] [secure} {sihcer}';
    for (const name of RULE_SET_TEMPLATES) {
      const book = ruleSetTemplate(name, ['ceo@example.org']);
      assert.deepEqual(parseRuleSet(book), { book, doubts: [] });
      for (const typo of [...typos.split(' '), '{secure mail}'])
        assert.equal(outcome(`${typo} Results`, book), 'mistyped-command', `${name}: ${typo}`);
    }
  });

  it('let other words pass', () => {
    for (const word of '[SECURITY] {security} [secrue] (secure) secure {draft} {4711} {send_keys} {send_kyes}'.split(
      ' ',
    ))
      assert.equal(outcome(`${word} Results`), 'unencrypted', word);
    assert.equal(outcome('{secrue}', wherePossible, { ...keyless, isOurs: true }), 'unencrypted');
  });
});

describe('other rule sets', () => {
  it('know only the words that they define', () => {
    const book = { ...wherePossible, commands: { secure: 'secure', mistyped: 'oops' } };
    for (const subject of ['[secure]', '{encrypt}', '{secrue}'])
      assert.equal(outcome(subject, book), 'unencrypted');
    assert.equal(outcome('{oops}', book), 'no-rule-matches');
  });

  it('get a warning for misspellings of an undefined command', () => {
    assert.match(doubtsOf([], { commands: { typo: '~secure' } }), /not defined/);
  });
});
