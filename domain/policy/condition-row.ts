/**
 * What a kind of condition consists of: what may be asked, how a mail answers, and how people read it. A row without one of
 * them does not compile.
 *
 * A new kind is a row, its line in docs/guides/rules.md and its test; and a fact (`facts.ts`, `classify.ts`) when none answers it yet.
 */
import { z } from 'zod';
import type { BookNames } from './book-names.ts';
import type { DirectoryNames } from './directory-names.ts';
import type { MailFacts, RecipientFacts } from './facts.ts';

export type Test = (mail: MailFacts, recipient: RecipientFacts) => boolean;

/** What a condition looks at, as an operator may read it; empty: there is nothing. */
export type Seen = (mail: MailFacts, recipient: RecipientFacts) => string;

/** The languages of the page. */
export type Told<Texts> = Readonly<Record<'en' | 'de' | 'nl', Texts>>;

/** With which field the page asks for the value. */
export type ConditionField =
  | { readonly type: 'nothing' | 'yesno' | 'text' | 'texts' | 'patterns' | 'megabytes' }
  | { readonly type: 'attachment' | 'header' | 'attribute' | 'group' }
  /** `own`: commands that are there without being defined. */
  | { readonly type: 'command'; readonly own: readonly string[] }
  | { readonly type: 'choice'; readonly options: readonly string[] }
  | { readonly type: 'time'; readonly weekdays: readonly string[] };

/** `name` is the kind in the editor; `says` is the condition as a part of a sentence. */
export interface Says {
  readonly name: string;
  readonly says: string;
}

export interface ConditionRow<Asked, Texts extends { readonly name: string } = Says> {
  /** Schema of the rule book's events that it came with: older gateways of a cluster must not be given it. */
  readonly since: number;
  /** Where a value came later than the kind. */
  sinceOf?(asked: Asked): number;
  readonly schema: z.ZodType<Asked>;
  /** Called once for each rule; what it gives is asked for each mail and recipient. */
  test(asked: Asked, names: BookNames): Test;
  /** For who asks why it held or not. */
  sees(mail: MailFacts, recipient: RecipientFacts, asked: Asked): string;
  /** Why a book with it is refused, beyond the schema. */
  problems?(asked: Asked, names: BookNames): readonly string[];
  /** Why it can never hold as it is written; the book is taken. `people`: null where nobody asks the directory. */
  doubts?(asked: Asked, names: BookNames, people: DirectoryNames | null): readonly string[];
  readonly field: ConditionField;
  /** What stands in the field at first. */
  readonly begin: Asked;
  readonly texts: Told<Texts>;
}

export const text = z.string().min(1).max(1000);

interface YesNoTexts {
  readonly name: string;
  readonly yes: string;
  readonly no: string;
}

interface YesNo {
  readonly since: number;
  readonly is: Test;
  readonly texts: Told<YesNoTexts>;
}

export const yesNo = ({ since, is, texts }: YesNo): ConditionRow<boolean, YesNoTexts> => ({
  since,
  schema: z.boolean(),
  test: (asked) => (mail, recipient) => is(mail, recipient) === asked,
  sees: (mail, recipient) => (is(mail, recipient) ? 'yes' : 'no'),
  field: { type: 'yesno' },
  begin: true,
  texts,
});

interface ChoiceTexts<Option extends string> {
  readonly name: string;
  /** In the select. */
  readonly labels: Readonly<Record<Option, string>>;
  readonly says: Readonly<Record<Option, string>>;
}

interface Choice<Option extends string> {
  readonly since: number;
  sinceOf?(asked: Option): number;
  /** The first one is chosen at first. */
  readonly options: readonly [Option, ...Option[]];
  test(asked: Option): Test;
  readonly sees: Seen;
  readonly texts: Told<ChoiceTexts<Option>>;
}

export const choice = <const Option extends string>(
  row: Choice<Option>,
): ConditionRow<Option, ChoiceTexts<Option>> => ({
  since: row.since,
  ...(row.sinceOf && { sinceOf: row.sinceOf }),
  schema: z.enum(row.options) as unknown as z.ZodType<Option>, // Zod's type for it is a record of the options.
  test: row.test,
  sees: row.sees,
  field: { type: 'choice', options: row.options },
  begin: row.options[0],
  texts: row.texts,
});

/** Whether a condition holds when not all facts are known. */
export type Answer = 'always' | 'perhaps' | 'never';
