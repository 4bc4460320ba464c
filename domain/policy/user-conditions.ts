/** The rules' conditions on user attributes and groups, evaluated for one user. Pure. */

import { type Condition, compileCondition, type SingleCondition } from './condition.ts';
import type { PartialMatch } from './condition-kind.ts';
import type { MailFacts, PersonFacts, RecipientFacts } from './facts.ts';
import type { RuleSet } from './rule-set.ts';
import { type Definitions, definitionsOf } from './rule-set-definitions.ts';

export interface UserCondition {
  readonly rule: string;
  /** A `group` or `attribute` condition. */
  readonly condition: SingleCondition;
  /** `perhaps` if the directory data is missing or stale. */
  readonly answer: PartialMatch;
}

/** Evaluates every group and attribute condition as if the user were both the sender and the recipient of a message. */
export function userConditions(book: RuleSet, person: PersonFacts): UserCondition[] {
  const names = definitionsOf(book);
  return book.rules.flatMap(({ name: rule, when }) =>
    aboutPeople(when).map((condition) => ({ rule, condition, answer: answerOf(condition, names, person) })),
  );
}

function answerOf(condition: SingleCondition, names: Definitions, person: PersonFacts): PartialMatch {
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
