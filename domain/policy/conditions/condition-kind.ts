/**
 * The definition of a condition kind: its schema, its test, its validation and its field in the editor.
 *
 * A new kind needs a definition, texts in `locales/<language>/conditions.json`, a row in docs/reference/rule-conditions.md and a test.
 * If it needs a new fact, add that to `facts.ts` and `classify.ts`.
 */
import { z } from 'zod';
import type { DirectoryNames, MailFacts, RecipientFacts } from '../facts.ts';
import type { Reason } from '../reasons.ts';
import type { Definitions } from './rule-set-definitions.ts';

export type Test = (mail: MailFacts, recipient: RecipientFacts) => boolean;

/** The value that a condition tests, formatted for operators; empty if there is none. */
export type DescribeValue = (mail: MailFacts, recipient: RecipientFacts) => string;

/** The input field for the condition's value in the admin UI. */
export type ConditionField =
  | { readonly type: 'nothing' | 'yesno' | 'text' | 'texts' | 'patterns' | 'megabytes' | 'count' }
  | { readonly type: 'attachment' | 'header' | 'attribute' | 'group' }
  | {
      readonly type: 'content';
      readonly detectors: readonly string[];
      readonly places: readonly string[];
      readonly countMax: number;
    }
  /** `own`: the built-in commands. `defaultWords`: the words that senders type for each. */
  | {
      readonly type: 'command';
      readonly own: readonly string[];
      readonly defaultWords: Readonly<Record<string, readonly string[]>>;
    }
  | { readonly type: 'choice'; readonly options: readonly string[] }
  | { readonly type: 'time'; readonly weekdays: readonly string[] };

export interface ConditionDefinition<Operand> {
  /** The event schema version that introduced this kind. Older gateways in a cluster cannot read it. */
  readonly since: number;
  /** For values that were introduced later than the kind. */
  requiredSchema?(operand: Operand): number;
  readonly schema: z.ZodType<Operand>;
  /** Called once per rule. The returned test runs for each message and recipient. */
  test(operand: Operand, definitions: Definitions): Test;
  /** The tested value, to explain why the condition did or did not match. */
  describeValue(
    mail: MailFacts,
    recipient: RecipientFacts,
    operand: Operand,
    definitions: Definitions,
  ): string;
  /** Errors that the schema cannot detect. They make the rule set invalid. */
  problems?(operand: Operand, definitions: Definitions): readonly Reason[];
  /** Warnings that the condition can never match; the rule set stays valid. `directory` is null if the directory is not consulted. */
  warnings?(operand: Operand, definitions: Definitions, directory: DirectoryNames | null): readonly Reason[];
  readonly field: ConditionField;
  /** The field's initial value. */
  readonly begin: Operand;
}

export const textSchema = z.string().min(1).max(1000);

interface BooleanSpec {
  readonly since: number;
  readonly isTrue: Test;
}

export const booleanCondition = ({ since, isTrue }: BooleanSpec): ConditionDefinition<boolean> => ({
  since,
  schema: z.boolean(),
  test: (operand) => (mail, recipient) => isTrue(mail, recipient) === operand,
  describeValue: (mail, recipient) => (isTrue(mail, recipient) ? 'yes' : 'no'),
  field: { type: 'yesno' },
  begin: true,
});

interface ChoiceSpec<Option extends string> {
  readonly since: number;
  requiredSchema?(operand: Option): number;
  /** The first is the default. */
  readonly options: readonly [Option, ...Option[]];
  test(operand: Option): Test;
  readonly describeValue: DescribeValue;
}

export const choiceCondition = <const Option extends string>(
  spec: ChoiceSpec<Option>,
): ConditionDefinition<Option> => ({
  since: spec.since,
  requiredSchema: spec.requiredSchema,
  schema: z.enum(spec.options) as unknown as z.ZodType<Option>, // Zod's type for it is a record of the options.
  test: spec.test,
  describeValue: spec.describeValue,
  field: { type: 'choice', options: spec.options },
  begin: spec.options[0],
});

/** Whether a condition matches when some facts are unknown. */
export type PartialMatch = 'always' | 'perhaps' | 'never';
