/** Turns rule set schema errors into messages that describe the mistake rather than the schema. */
import type { z } from 'zod';
import type { Message } from '#domain/kernel/text/message.ts';
import { valueAt, valueProblem } from '#domain/kernel/text/yaml-errors.ts';
import { formatReason, type Reason, reason } from './reasons.ts';

export interface RuleSetProblem {
  /** Path within the rule set, such as `rules.2.passes.0.actions.1`. */
  readonly path: string;
  readonly message: string;
  /** Absent if the message has no translation. */
  readonly messageCode?: Message;
}

export const problemAt = (path: string, cause: Reason): RuleSetProblem => ({
  path,
  message: formatReason(cause),
  messageCode: typeof cause === 'string' ? undefined : cause,
});

export const EMAIL_EXPECTED = formatReason(reason('problem.emailExpected'));

type Issue = z.core.$ZodIssue;

/** `input` is the whole document that failed validation. */
export function schemaProblems(
  issue: Issue,
  input: unknown,
  parentPath: readonly PropertyKey[] = [],
): RuleSetProblem[] {
  const path = [...parentPath, ...issue.path];
  const value = valueAt(input, path);
  const problem = (cause: Reason): RuleSetProblem[] => [problemAt(path.join('.'), cause)];
  if (path.at(-1) === 'otherwise' && (value === undefined || value === null))
    return problem(reason('problem.otherwiseMissing'));
  if (issue.code === 'too_small' && issue.minimum === 1 && issue.origin !== 'number')
    return problem(reason('problem.empty'));
  if (issue.code === 'invalid_format' && issue.message === EMAIL_EXPECTED)
    return problem(reason('problem.emailExpected'));
  if (issue.code !== 'invalid_union' || value === undefined) return problem(valueProblem(issue, value));
  return unionProblems(issue, input, path);
}

/** The schema reports an error for every member of a union. Reports only those of the member that the author intended. */
function unionProblems(
  issue: z.core.$ZodIssueInvalidUnion,
  input: unknown,
  path: readonly PropertyKey[],
): RuleSetProblem[] {
  const value = valueAt(input, path);
  const problem = (cause: Reason): RuleSetProblem[] => [problemAt(path.join('.'), cause)];
  const last = path.at(-1);
  if (last === 'do') return problem(reason('problem.unknownAction', { name: String(value) }));
  if (last === 'sender' || last === 'recipient') return problem(reason('problem.addressesExpected'));
  const asText = issue.errors.find(([error]) => error?.path.length === 0 && expectsString(error));
  if (asText) {
    const asList = issue.errors.find((errors) => errors !== asText);
    const intended = Array.isArray(value) && asList ? asList : asText;
    return intended.flatMap((inner) => schemaProblems(inner, input, path));
  }
  // Any other union is a condition, which has exactly one key.
  if (typeof value !== 'object' || value === null || Array.isArray(value))
    return problem(reason('problem.conditionExpected'));
  const [first, second] = Object.keys(value);
  if (first === undefined) return problem(reason('problem.conditionMissing'));
  if (second !== undefined) return problem(reason('problem.twoConditions', { first, second }));
  // The intended union member is the one that recognises this key.
  const intended = issue.errors.find(
    (errors) => !errors.some((error) => error.code === 'unrecognized_keys' && error.path.length === 0),
  );
  if (!intended) return problem(reason('problem.unknownCondition', { name: first }));
  return intended.flatMap((inner) => schemaProblems(inner, input, path));
}

const expectsString = (issue: Issue): boolean => issue.code === 'invalid_type' && issue.expected === 'string';
