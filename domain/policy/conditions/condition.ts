/**
 * Rule conditions: the groups `all`, `any` and `not`, and the kinds in the `*-conditions.ts` files.
 * A kind's type, schema, test and validation all come from its one definition.
 */
import { z } from 'zod';
import type { DirectoryNames } from '../facts.ts';
import { type Reason, reason } from '../reasons.ts';
import { problemAt, type RuleSetProblem } from '../schema-problems.ts';
import { ADDRESS_CONDITIONS } from './address-conditions.ts';
import type { ConditionDefinition, Test } from './condition-kind.ts';
import { CORRESPONDENT_CONDITIONS } from './correspondent-conditions.ts';
import { DIRECTORY_CONDITIONS } from './directory-conditions.ts';
import { AUTHENTICATION_CONDITIONS, MESSAGE_CONDITIONS } from './message-conditions.ts';
import type { Definitions } from './rule-set-definitions.ts';

const DEPTH_MAX = 16; // An auditor could not follow deeper nesting.

export const CONDITION_KINDS = {
  ...ADDRESS_CONDITIONS,
  ...CORRESPONDENT_CONDITIONS,
  ...DIRECTORY_CONDITIONS,
  ...MESSAGE_CONDITIONS,
  ...AUTHENTICATION_CONDITIONS,
};
type Kinds = typeof CONDITION_KINDS;
type Kind = keyof Kinds;
type AnyDefinition = ConditionDefinition<unknown>;
type Operand<R> = R extends { readonly schema: z.ZodType<infer Value> } ? Value : never;

/** Exactly one kind with its operand, such as `{ direction: 'outgoing' }`. */
export type SingleCondition = { [K in Kind]: { [P in K]: Operand<Kinds[K]> } }[Kind];
export type Condition = { all: Condition[] } | { any: Condition[] } | { not: Condition } | SingleCondition;

const KINDS = Object.keys(CONDITION_KINDS) as readonly Kind[];
/** Checks that every kind has a complete definition. Operand types can be erased because the schema has validated them. */
const DEFINITIONS: Readonly<Record<Kind, AnyDefinition>> = CONDITION_KINDS;

export const conditionSchema: z.ZodType<Condition> = z.lazy(() =>
  z.union([
    z.strictObject({ all: z.array(conditionSchema) }),
    z.strictObject({ any: z.array(conditionSchema) }),
    z.strictObject({ not: conditionSchema }),
    ...KINDS.map(
      (kind) => z.strictObject({ [kind]: DEFINITIONS[kind].schema }) as unknown as z.ZodType<SingleCondition>,
    ),
  ]),
);

/** The condition must have passed the schema. */
export function compileCondition(condition: Condition, definitions: Definitions): Test {
  if ('all' in condition) {
    const tests = condition.all.map((member) => compileCondition(member, definitions));
    return (mail, recipient) => tests.every((test) => test(mail, recipient));
  }
  if ('any' in condition) {
    const tests = condition.any.map((member) => compileCondition(member, definitions));
    return (mail, recipient) => tests.some((test) => test(mail, recipient));
  }
  if ('not' in condition) {
    const test = compileCondition(condition.not, definitions);
    return (mail, recipient) => !test(mail, recipient);
  }
  const { definition, operand } = getDefinition(condition);
  return definition.test(operand, definitions);
}

export function getDefinition(single: SingleCondition): { definition: AnyDefinition; operand: unknown } {
  const [kind, operand] = Object.entries(single)[0] as [Kind, unknown];
  return { definition: DEFINITIONS[kind], operand };
}

type Check = (definition: AnyDefinition, operand: unknown) => readonly Reason[] | undefined;

/** Errors that the schema cannot detect. */
export function conditionProblems(condition: Condition, definitions: Definitions): RuleSetProblem[] {
  return collectProblems(condition, (definition, operand) => definition.problems?.(operand, definitions));
}

/** Warnings about conditions that are valid but can never match. */
export function conditionWarnings(
  condition: Condition,
  definitions: Definitions,
  directory: DirectoryNames | null,
): RuleSetProblem[] {
  return collectProblems(condition, (definition, operand) =>
    definition.warnings?.(operand, definitions, directory),
  );
}

function collectProblems(condition: Condition, check: Check, path = '', depth = 0): RuleSetProblem[] {
  if (depth > DEPTH_MAX) return [problemAt(path, reason('problem.nestedTooDeeply'))];
  const checkMember = (member: Condition, step: string): RuleSetProblem[] =>
    collectProblems(member, check, `${path}.${step}`, depth + 1);
  if ('all' in condition) return condition.all.flatMap((member, i) => checkMember(member, `all.${i}`));
  if ('any' in condition) return condition.any.flatMap((member, i) => checkMember(member, `any.${i}`));
  if ('not' in condition) return checkMember(condition.not, 'not');
  const { definition, operand } = getDefinition(condition);
  return (check(definition, operand) ?? []).map((problem) => problemAt(path, problem));
}

/** Every single condition at any depth, in order. */
export function flattenConditions(condition: Condition): SingleCondition[] {
  if ('all' in condition) return condition.all.flatMap(flattenConditions);
  if ('any' in condition) return condition.any.flatMap(flattenConditions);
  return 'not' in condition ? flattenConditions(condition.not) : [condition];
}

/** The lowest event schema version that supports every kind in the condition. */
export function conditionSchemaVersion(condition: Condition): number {
  return flattenConditions(condition)
    .map(getDefinition)
    .map(({ definition, operand }) => definition.requiredSchema?.(operand) ?? definition.since)
    .reduce((highest, since) => Math.max(highest, since), 1);
}

/** The subject commands that a condition refers to. */
export const referencedCommands = (condition: Condition): string[] =>
  flattenConditions(condition).flatMap((single) => ('command' in single ? [single.command] : []));
