/** What rules ask about one person, and what they would be told. Pure. */

import { type Condition, compileCondition, type SingleCondition } from './condition.ts';
import type { Answer } from './condition-kind.ts';
import type { MailFacts, PersonFacts, RecipientFacts } from './facts.ts';
import type { RuleBook } from './rule-set.ts';
import { type BookNames, namesOf } from './rule-set-definitions.ts';

export interface PersonAsked {
  readonly rule: string;
  /** Of the kind `group` or `attribute`. */
  readonly condition: SingleCondition;
  /** `perhaps`: a directory does not say it. */
  readonly answer: Answer;
}

/** Of every rule that asks about groups or attributes, as if the person were the sender, or the recipient, of a mail. */
export function askedAboutPerson(book: RuleBook, person: PersonFacts): PersonAsked[] {
  const names = namesOf(book);
  return book.rules.flatMap(({ name: rule, when }) =>
    aboutPeople(when).map((condition) => ({ rule, condition, answer: answerOf(condition, names, person) })),
  );
}

function answerOf(condition: SingleCondition, names: BookNames, person: PersonFacts): Answer {
  const mail = { senderPerson: person } as MailFacts;
  const holds = compileCondition(condition, names)(mail, { person } as RecipientFacts);
  if (person.unknown && (!holds || person.unknown.isOld)) return 'perhaps';
  return holds ? 'always' : 'never';
}

function aboutPeople(c: Condition): SingleCondition[] {
  if ('all' in c) return c.all.flatMap(aboutPeople);
  if ('any' in c) return c.any.flatMap(aboutPeople);
  if ('not' in c) return aboutPeople(c.not);
  return 'group' in c || 'attribute' in c ? [c] : [];
}
