/**
 * Rule conditions: the groups `all`, `any` and `not`, and the kinds in `address-conditions.ts`, `directory-conditions.ts` and
 * `message-conditions.ts`. A kind's type, schema, test and validation all come from its one definition.
 */
import { z } from 'zod';
import { ADDRESS_CONDITIONS } from './address-conditions.ts';
import type { ConditionDefinition, Test } from './condition-kind.ts';
import { DIRECTORY_CONDITIONS } from './directory-conditions.ts';
import type { DirectoryNames } from './facts.ts';
import { AUTHENTICATION_CONDITIONS, MESSAGE_CONDITIONS } from './message-conditions.ts';
import { type Reason, reason } from './reasons.ts';
import type { Definitions } from './rule-set-definitions.ts';
import { problemAt, type RuleSetProblem } from './schema-problems.ts';

const DEPTH_MAX = 16; // An auditor could not follow deeper nesting.

export const CONDITION_KINDS = {
  ...ADDRESS_CONDITIONS,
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
export function compileCondition(c: Condition, definitions: Definitions): Test {
  if ('all' in c) {
    const tests = c.all.map((member) => compileCondition(member, definitions));
    return (m, r) => tests.every((t) => t(m, r));
  }
  if ('any' in c) {
    const tests = c.any.map((member) => compileCondition(member, definitions));
    return (m, r) => tests.some((t) => t(m, r));
  }
  if ('not' in c) {
    const test = compileCondition(c.not, definitions);
    return (m, r) => !test(m, r);
  }
  const { definition, operand } = definitionOf(c);
  return definition.test(operand, definitions);
}

export function definitionOf(single: SingleCondition): { definition: AnyDefinition; operand: unknown } {
  const [kind, operand] = Object.entries(single)[0] as [Kind, unknown];
  return { definition: DEFINITIONS[kind], operand };
}

type Check = (definition: AnyDefinition, operand: unknown) => readonly Reason[] | undefined;

/** Errors that the schema cannot detect. */
export function conditionProblems(c: Condition, definitions: Definitions): RuleSetProblem[] {
  return collectProblems(c, (definition, operand) => definition.problems?.(operand, definitions));
}

/** Warnings about conditions that are valid but can never match. */
export function conditionWarnings(
  c: Condition,
  definitions: Definitions,
  people: DirectoryNames | null,
): RuleSetProblem[] {
  return collectProblems(c, (definition, operand) => definition.doubts?.(operand, definitions, people));
}

function collectProblems(c: Condition, check: Check, path = '', depth = 0): RuleSetProblem[] {
  if (depth > DEPTH_MAX) return [problemAt(path, reason('problem.nestedTooDeeply'))];
  const inner = (member: Condition, step: string): RuleSetProblem[] =>
    collectProblems(member, check, `${path}.${step}`, depth + 1);
  if ('all' in c) return c.all.flatMap((member, i) => inner(member, `all.${i}`));
  if ('any' in c) return c.any.flatMap((member, i) => inner(member, `any.${i}`));
  if ('not' in c) return inner(c.not, 'not');
  const { definition, operand } = definitionOf(c);
  return (check(definition, operand) ?? []).map((why) => problemAt(path, why));
}

/** Every single condition at any depth, in order. */
export function singleConditionsIn(c: Condition): SingleCondition[] {
  if ('all' in c) return c.all.flatMap(singleConditionsIn);
  if ('any' in c) return c.any.flatMap(singleConditionsIn);
  return 'not' in c ? singleConditionsIn(c.not) : [c];
}

/** The lowest event schema version that supports every kind in the condition. */
export function schemaOfCondition(c: Condition): number {
  return singleConditionsIn(c)
    .map(definitionOf)
    .map(({ definition, operand }) => definition.sinceOf?.(operand) ?? definition.since)
    .reduce((highest, since) => Math.max(highest, since), 1);
}

/** The subject commands that a condition refers to. */
export const commandsIn = (c: Condition): string[] =>
  singleConditionsIn(c).flatMap((single) => ('command' in single ? [single.command] : []));
