/** The email that asks a sender about recipients, and the explanation in a bounce. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { LANGUAGES, type Language } from '#domain/kernel/language.ts';
import { splitAtDifference } from '#domain/mail/notices/address-difference.ts';
import { buildQuestionNotice, explainUnconfirmed } from '#domain/mail/notices/question-notice.ts';
import type { SenderQuestion } from '#domain/policy/questions.ts';

const recipient = 'anna.berg@gmial.com';
const TYPO = { topic: 'address', doubt: 'look-alike', recipient, suggestion: 'anna.berg@gmail.com' } as const;
const LIST = { topic: 'list', count: 12 } as const;
const QUESTIONS: readonly SenderQuestion[] = [
  TYPO,
  { topic: 'address', doubt: 'look-alike', recipient },
  { topic: 'address', doubt: 'first-contact', recipient },
  { topic: 'address', doubt: 'rule', recipient },
  LIST,
];

const build = (
  questions: readonly SenderQuestion[],
  { language = 'en' as Language, isReminder = false, subject = 'Results' } = {},
) =>
  buildQuestionNotice({
    language,
    subject,
    isReminder,
    expiresAt: 'Monday at 9',
    questions: questions.map((question, i) => ({ ...question, link: `https://mail.example.org/${i}` })),
  });

describe('the email', () => {
  it('asks first, and then shows both addresses, their difference and the deadline', () => {
    assert.deepEqual(build([TYPO]), {
      subject: 'Did you mean anna.berg@gmail.com?',
      text: `Did you mean anna.berg@gmail.com?

You typed:
  anna.berg@gmial.com
You may have meant:
  anna.berg@gmail.com
The difference: “gmial” instead of “gmail”.

Your message “Results” has not been sent to anna.berg@gmial.com yet. If you do not answer by Monday at 9, it will be returned as undeliverable.

Any other recipients are handled separately, and do not wait for this answer.`,
      buttons: [{ label: 'Review and decide', url: 'https://mail.example.org/0' }],
    });
  });

  it('has a button for each of several questions, named by what was typed', () => {
    const { subject, buttons, text } = build([LIST, TYPO], { isReminder: true, subject: '' });
    assert.equal(subject, 'Reminder: Are these recipients correct?');
    assert.match(text, /12 external recipients.*Bcc.*Your message has not been sent/s);
    assert.doesNotMatch(text, /other recipients/);
    assert.deepEqual(buttons, [
      { label: 'Review the visible recipients', url: 'https://mail.example.org/0' },
      { label: `Review ${recipient}`, url: 'https://mail.example.org/1' },
    ]);
  });

  it('explains each doubt differently, in every language', () => {
    const texts = LANGUAGES.flatMap((language) =>
      QUESTIONS.map((question) => build([question], { language }).text),
    );
    assert.equal(new Set(texts).size, LANGUAGES.length * QUESTIONS.length);
    for (const text of texts) assert.doesNotMatch(text, /\{\{|doubt\.|undefined/);
  });
});

describe('a bounce', () => {
  it('has the suggestion and the way to confirm', () => {
    for (const language of LANGUAGES)
      assert.match(
        explainUnconfirmed(language, { question: TYPO, command: '{confirm:K7}' }),
        /anna\.berg@gmail\.com.*\{confirm:K7\}/,
      );
  });

  it('offers no command without a code', () => {
    assert.match(
      explainUnconfirmed('en', { question: LIST }),
      /^The message has 12 .*Bcc\. [^{]*when asked\.$/,
    );
  });
});

it('points out the words in which two addresses differ', () => {
  for (const [typed, other, expected] of [
    ['anna.berg@gmial.com', 'anna.berg@gmail.com', 'anna.berg@[gmial].com'],
    ['Ana.Berg@x.example', 'anna.berg@x.example', '[Ana].Berg@x.example'],
    ['annaberg@x.example', 'anna.berg@x.example', '[annaberg]@x.example'],
    ['anna.berg@x.example', 'annaberg@x.example', '[anna.berg]@x.example'],
    ['anna@gmail.co', 'anna@gmail.com', 'anna@gmail.[co]'],
    ['a.a@x.example', 'a@x.example', 'a[.a]@x.example'],
    ['a@x.example', 'a@x.example', 'a@x.example[]'],
  ] as const) {
    const { before, differing, after } = splitAtDifference(typed, other);
    assert.equal(`${before}[${differing}]${after}`, expected);
  }
});

it('suggests an internationalised domain as people write it', () => {
  const question = { ...TYPO, recipient: 'info@muller.example', suggestion: 'info@xn--mller-kva.example' };
  assert.match(explainUnconfirmed('en', { question }), /Did you mean info@müller\.example\?/);
});
