/** The wording of a question about recipients, shared by the email, the answer page and the bounce. */
import { domainToUnicode } from 'node:url';
import type { Language } from '#domain/kernel/language.ts';
import { createTranslator } from '#domain/kernel/text/message.ts';
import type { LookAlike, SenderQuestion } from '#domain/policy/questions.ts';
import de from '#locales/de/questions.json' with { type: 'json' };
import en from '#locales/en/questions.json' with { type: 'json' };
import fr from '#locales/fr/questions.json' with { type: 'json' };
import nl from '#locales/nl/questions.json' with { type: 'json' };

export const questionTexts = createTranslator({ en, de, nl, fr });

/** With its domain as people write it. The doubtful address stays in its ASCII form, which exposes look-alike letters. */
export const formatSuggestion = ({ suggestion }: LookAlike): string | undefined =>
  suggestion?.replace(/(?<=@)[^@]*xn--[^@]*$/, (domain) => domainToUnicode(domain) || domain);

export function formatQuestion(language: Language, question: SenderQuestion): string {
  const t = questionTexts(language);
  if (question.topic === 'list') return t('question.list', { count: question.count });
  const { recipient } = question;
  const suggestion = formatSuggestion(question);
  return suggestion === undefined
    ? t('question.address', { recipient })
    : t('question.suggestion', { suggestion });
}

export function describeDoubt(language: Language, question: SenderQuestion): string {
  const t = questionTexts(language);
  return question.topic === 'list'
    ? t('doubt.list', { count: question.count })
    : t(`doubt.${question.doubt}`);
}
