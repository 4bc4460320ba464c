/** Explains to the author of a YAML file why a value is invalid. Pure. */
import type { z } from 'zod';
import { expectedQuantity, formatQuantity } from './quantity.ts';

const EXPECTED: Readonly<Record<string, string>> = {
  string: 'text is expected',
  number: 'a number is expected',
  int: 'a whole number is expected',
  boolean: 'true or false is expected',
  array: 'a list is expected (one entry per line, each starting with a hyphen)',
  object: 'a mapping of keys to values is expected',
  record: 'a mapping of keys to values is expected',
};

const EMPTY_VALUE = 'the value is empty (# starts a comment)';

export const requiredProblem = (setting: string): string =>
  setting === '' ? 'a value is required' : `\`${setting}\` is required`;

/** The values of an enumeration, or of the key that selects a section's kind. Null for other issues. */
export function listChoices(issue: z.core.$ZodIssue): string[] | null {
  if (issue.code === 'invalid_value') return issue.values.map(String);
  return ('options' in issue && issue.options?.map(String)) || null;
}

/** `rawValue` is the value in the file. A password in a URL is masked. */
export function valueProblem(issue: z.core.$ZodIssue, rawValue: unknown): string {
  const value = typeof rawValue === 'string' ? rawValue.replace(/^(\w+:\/\/).*@/s, '$1***@') : rawValue;
  if (issue.code === 'unrecognized_keys')
    return `unknown key ${issue.keys.map((key) => `'${key}'`).join(', ')}`;
  const setting = issue.path.findLast((step) => typeof step === 'string') ?? '';
  // A custom issue says which other setting needs the missing one.
  if (value === undefined && issue.code !== 'custom') return requiredProblem(setting);
  const choices = listChoices(issue);
  if (choices) return choiceProblem(choices, value);
  if (issue.code === 'invalid_type') return typeProblem(issue.expected, setting, value);
  return rangeProblem(issue, setting) ?? issue.message;
}

function choiceProblem(choices: readonly string[], value: unknown): string {
  if (choices.includes(value as string)) return `write ${value} without quotes`;
  if (value === null) return `one of ${choices.join(', ')} is expected; ${EMPTY_VALUE}`;
  return `${formatValue(value)} is not one of ${choices.join(', ')}`;
}

function typeProblem(type: string, setting: string, value: unknown): string {
  const quantity = type === 'number' ? expectedQuantity(setting) : null;
  const expected = quantity ? `${quantity} is expected` : (EXPECTED[type] ?? `${type} is expected`);
  if (value === null) return `${expected}; ${EMPTY_VALUE}`;
  if (type === 'string') return `${expected}, but YAML reads this as another type: put it in quotes`;
  const colon = /^([\w.]+)[: ](?!\/\/)\s*(\S.*)$/.exec(typeof value === 'string' ? value : '');
  if (colon && type === 'object')
    return `${expected}, not ${formatValue(value)}: a colon and a space are missing (\`${colon[1]}: ${colon[2]}\`)`;
  return `${expected}, not ${formatValue(value)}`;
}

/** Null if the issue is not about an empty value or the range of a number. */
function rangeProblem(issue: z.core.$ZodIssue, setting: string): string | null {
  if (issue.code === 'too_small' && issue.minimum === 1 && issue.origin !== 'number') return 'is empty';
  if (issue.code === 'too_big' && issue.origin === 'number' && issue.inclusive)
    return `must be at most ${formatQuantity(setting, Number(issue.maximum))}`;
  if (issue.code === 'too_small' && issue.origin === 'number')
    return `must be ${issue.inclusive ? 'at least' : 'greater than'} ${formatQuantity(setting, Number(issue.minimum))}`;
  return null;
}

/** The value at an issue's path, or undefined if it is missing. */
export function valueAt(input: unknown, path: readonly PropertyKey[]): unknown {
  return path.reduce((value, step) => (value as Record<PropertyKey, unknown> | undefined)?.[step], input);
}

function formatValue(value: unknown): string {
  if (Array.isArray(value)) return 'a list';
  return typeof value === 'object' && value !== null ? 'a mapping' : `'${String(value)}'`;
}
