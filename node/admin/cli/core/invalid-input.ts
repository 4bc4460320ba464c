/** Explains a value that a schema rejected. */
import { requiredProblem } from '#domain/kernel/text/yaml-errors.ts';
import type { RejectedValue } from '#node/admin/client/admin-client.ts';
import type { Constraint } from '#node/admin/server/api/invalid-field.ts';
import type { ValueType } from './command.ts';
import { plural } from './output.ts';

/** An argument or option, with the value that the command received. */
export interface ProvidedValue {
  readonly key: string;
  readonly label: string;
  readonly value?: unknown;
  readonly type?: ValueType<unknown> | null;
}

const NUMBER_TYPES: Readonly<Record<string, string>> = { int: 'a whole number', number: 'a number' };

function describeRequirement(constraint: Constraint, type: ProvidedValue['type']): string {
  const choices = type?.choices ?? (constraint.kind === 'choice' ? constraint.values : null);
  if (choices) return `must be one of ${choices.join(', ')}`;
  if (constraint.kind === 'min' || constraint.kind === 'max') {
    const { kind, limit, inclusive, of: valueKind } = constraint;
    const bound = inclusive ? { min: 'at least', max: 'at most' } : { min: 'more than', max: 'less than' };
    if (valueKind === 'string' || valueKind === 'array')
      return `must have ${bound[kind]} ${plural(limit, valueKind === 'string' ? 'character' : 'item')}`;
    return `must be ${bound[kind]} ${limit / (type?.factor ?? 1)}`;
  }
  if (constraint.kind === 'unknown-keys') return `must not contain ${constraint.values.join(', ')}`;
  if (constraint.kind !== 'type') return 'is not valid';
  return `must be ${NUMBER_TYPES[constraint.expected] ?? `given, as type ${constraint.expected}`}`;
}

/** Many options are named differently from their fields, so they are also recognised by their value. */
function findProvidedValue(
  { field, value }: RejectedValue,
  provided: readonly ProvidedValue[],
): ProvidedValue | undefined {
  const key = field.split('.').findLast((step) => !/^\d+$/.test(step));
  const matches = provided.filter(
    (candidate) => value !== undefined && [candidate.value].flat().includes(value),
  );
  return matches.length === 1 ? matches[0] : provided.find((candidate) => candidate.key === key);
}

/** `--days must be at most 730`. Never repeats the value, which may be a password. */
export function describeInvalid(invalid: RejectedValue, provided: readonly ProvidedValue[] = []): string {
  const { field, message, constraint } = invalid;
  if (!constraint) return /base64$/i.test(field) ? message : `${field}: ${message}`;
  const parameter = findProvidedValue(invalid, provided);
  if (!parameter && 'value' in invalid && invalid.value === undefined) return requiredProblem(field);
  const { label = field || 'the input', type } = parameter ?? {};
  return `${label} ${constraint.kind === 'name' ? message : describeRequirement(constraint, type)}`;
}
